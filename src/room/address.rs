//! Which of this machine's addresses phones are most likely to reach.
//!
//! The route to the internet can mislead: a VPN takes it over, and a network without a gateway has none. So the
//! addresses of all interfaces are ranked. The ranking is a guess, and the host can pick any other candidate.

use std::net::{IpAddr, SocketAddr};

use retryscope_platform::interfaces::{self, InterfaceAddress};

/// Lower-case prefixes of the names of VPN interfaces. The system reports many VPNs as plain Ethernet.
const TUNNEL_PREFIXES: &[&str] = &["tailscale", "tap", "tun", "utun", "wg", "wireguard", "zerotier", "zt"];
/// Lower-case prefixes of the names of interfaces for containers and virtual machines.
const CONTAINER_PREFIXES: &[&str] =
    &["br-", "cni", "docker", "lxc", "lxd", "podman", "vboxnet", "veth", "virbr", "virtualbox", "vmnet"];

/// The reasons against an address, the most serious first. The derived order compares the fields from top to bottom,
/// so the best address sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(clippy::struct_excessive_bools, reason = "the fields are independent, and their order is the ranking")]
struct Drawbacks {
    is_tunnel: bool,
    /// A gateway counts for more than the fields below, because the real network may have public addresses, as on a
    /// campus, or a name like that of a container's network, such as `br-lan`.
    has_no_gateway: bool,
    is_for_containers: bool,
    /// An address in 169.254.0.0/16, which a machine picks for itself if the network assigns none.
    is_link_local: bool,
    is_not_private: bool,
    is_virtual: bool,
}

/// The addresses at which other devices may reach a server that listens on all interfaces, the best first.
pub(crate) fn candidates(bound: SocketAddr) -> Vec<SocketAddr> {
    // An IPv4 listener cannot be reached at an IPv6 address.
    let served = ranked(interfaces::addresses()).into_iter().filter(|ip| ip.is_ipv4() || bound.is_ipv6());
    served.map(|ip| SocketAddr::new(ip, bound.port())).collect()
}

fn ranked(mut addresses: Vec<InterfaceAddress>) -> Vec<IpAddr> {
    // The loopback interface can have further addresses, which no other device reaches.
    let loopback_name = addresses.iter().find(|address| address.ip.is_loopback()).map(|address| address.name.clone());
    addresses.retain(|address| is_usable_in_url(address.ip) && Some(&address.name) != loopback_name.as_ref());

    addresses.sort_by_key(|address| (drawbacks(address), address.ip));
    addresses.into_iter().map(|address| address.ip).collect()
}

/// Whether a URL with `ip` can work on another device. A link-local IPv6 address needs a zone, as in `fe80::1%wlan0`,
/// which browsers do not accept.
fn is_usable_in_url(ip: IpAddr) -> bool {
    !ip.is_unspecified() && !ip.is_loopback() && !matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
}

fn drawbacks(address: &InterfaceAddress) -> Drawbacks {
    let name = address.name.to_lowercase();

    Drawbacks {
        is_tunnel: address.is_tunnel || name.contains("vpn") || has_word_with_prefix(&name, TUNNEL_PREFIXES),
        has_no_gateway: !address.has_gateway,
        is_for_containers: has_word_with_prefix(&name, CONTAINER_PREFIXES),
        is_link_local: matches!(address.ip, IpAddr::V4(ip) if ip.is_link_local()),
        is_not_private: !matches!(address.ip, IpAddr::V4(ip) if ip.is_private()),
        is_virtual: !address.is_physical,
    }
}

/// A name on Windows has several words, such as `vmware network adapter vmnet8`.
fn has_word_with_prefix(name: &str, prefixes: &[&str]) -> bool {
    name.split_whitespace().any(|word| prefixes.iter().any(|prefix| word.starts_with(prefix)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(name: &str, ip: &str) -> InterfaceAddress {
        let ip = ip.parse().unwrap();
        InterfaceAddress { name: name.to_owned(), ip, is_tunnel: false, is_physical: true, has_gateway: false }
    }

    #[test]
    fn the_local_network_comes_before_tunnels_and_containers() {
        let mut addresses = vec![
            InterfaceAddress { has_gateway: true, ..address("wlan0", "192.168.7.20") },
            InterfaceAddress { has_gateway: true, ..address("eth1", "198.51.100.4") },
            address("eth0", "192.168.0.2"),
            address("eth2", "169.254.3.4"),
            address("docker0", "172.17.0.1"),
            InterfaceAddress { has_gateway: true, is_tunnel: true, ..address("office", "10.8.0.6") },
        ];
        let expected: Vec<IpAddr> = addresses.iter().map(|address| address.ip).collect();

        addresses.reverse();
        addresses.extend([address("lo", "127.0.0.1"), address("wlan0", "fe80::1"), address("eth3", "0.0.0.0")]);
        assert_eq!(ranked(addresses), expected);
    }

    #[test]
    fn an_interface_with_a_gateway_wins_unless_it_is_a_tunnel() {
        for (name, is_tunnel) in [
            ("Wi-Fi", false),
            ("br-lan", false),
            ("vEthernet (External)", false),
            ("tap0", true),
            ("OpenVPN Data Channel Offload", true),
            ("ZeroTier One", true),
        ] {
            let routed = InterfaceAddress { has_gateway: true, ..address(name, "198.51.100.4") };
            let best = ranked(vec![address("bridge100", "192.168.64.1"), routed.clone()])[0];
            let has_won = best == routed.ip;
            assert_eq!(has_won, !is_tunnel, "{name}");
        }
    }

    #[test]
    fn a_private_address_of_the_loopback_interface_is_no_candidate() {
        let public = address("wlan0", "198.51.100.4");
        let addresses = vec![address("lo", "10.255.255.254"), address("lo", "127.0.0.1"), public.clone()];
        assert_eq!(ranked(addresses), [public.ip]);
    }
}

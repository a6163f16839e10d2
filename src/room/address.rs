//! Which of this machine's addresses phones are most likely to reach.
//!
//! The route to the internet is no guide: a VPN takes it over, and a network without a gateway has none. So the addresses
//! of all interfaces are ranked. The ranking is a guess, and the host can pick any other candidate.

use std::net::{IpAddr, SocketAddr};

use retryscope_platform::interfaces::{self, InterfaceAddress};

/// How the names of interfaces for VPNs, containers and virtual machines start, in lower case. The system reports many of
/// those as plain Ethernet.
const INNER_NETWORK_PREFIXES: &[&str] = &[
    "br-",
    "cni",
    "docker",
    "lxc",
    "lxd",
    "podman",
    "tailscale",
    "tap",
    "tun",
    "utun",
    "vboxnet",
    "veth",
    "virbr",
    "vmnet",
    "wg",
    "zt",
];

/// The reasons against an address, the weightiest first. The least value is the best address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(clippy::struct_excessive_bools, reason = "the fields are independent, and their order is the ranking")]
struct Drawbacks {
    is_tunnel_or_container: bool,
    /// The machine chose it itself, because no network gave it one.
    is_link_local: bool,
    is_not_private: bool,
    has_no_gateway: bool,
    is_virtual: bool,
}

/// This machine's address on the local network, if it has one.
pub fn address_here() -> Option<IpAddr> {
    ranked(interfaces::addresses()).into_iter().find(IpAddr::is_ipv4)
}

/// The addresses at which other devices may reach a server that listens on all interfaces, the best first.
pub(crate) fn candidates(bound: SocketAddr) -> Vec<SocketAddr> {
    let served = ranked(interfaces::addresses()).into_iter().filter(|ip| ip.is_ipv4() || bound.is_ipv6());
    served.map(|ip| SocketAddr::new(ip, bound.port())).collect()
}

fn ranked(mut addresses: Vec<InterfaceAddress>) -> Vec<IpAddr> {
    // The loopback interface can have further addresses, which no other device reaches.
    let loopback = addresses.iter().find(|address| address.ip.is_loopback()).map(|address| address.name.clone());
    addresses.retain(|address| fits_in_link(address.ip) && Some(&address.name) != loopback.as_ref());

    addresses.sort_by_key(|address| (drawbacks(address), address.ip));
    addresses.into_iter().map(|address| address.ip).collect()
}

/// A link-local IPv6 address needs a zone, which browsers do not accept in a URL.
fn fits_in_link(ip: IpAddr) -> bool {
    !ip.is_unspecified() && !ip.is_loopback() && !matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
}

fn drawbacks(address: &InterfaceAddress) -> Drawbacks {
    let name = address.name.to_lowercase();
    let has_inner_name = INNER_NETWORK_PREFIXES.iter().any(|prefix| name.starts_with(prefix));

    Drawbacks {
        is_tunnel_or_container: address.is_tunnel || has_inner_name,
        is_link_local: matches!(address.ip, IpAddr::V4(ip) if ip.is_link_local()),
        is_not_private: !matches!(address.ip, IpAddr::V4(ip) if ip.is_private()),
        has_no_gateway: !address.has_gateway,
        is_virtual: !address.is_physical,
    }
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
            address("eth0", "10.0.0.2"),
            InterfaceAddress { has_gateway: true, ..address("eth1", "198.51.100.4") },
            address("eth2", "169.254.3.4"),
            InterfaceAddress { has_gateway: true, is_tunnel: true, ..address("office", "10.8.0.6") },
            address("docker0", "172.17.0.1"),
        ];
        let expected: Vec<IpAddr> = addresses.iter().map(|address| address.ip).collect();

        addresses.reverse();
        addresses.extend([address("lo", "127.0.0.1"), address("wlan0", "fe80::1"), address("eth3", "0.0.0.0")]);
        assert_eq!(ranked(addresses), expected);
    }

    #[test]
    fn a_private_address_of_the_loopback_interface_is_no_candidate() {
        let public = address("wlan0", "198.51.100.4");
        let addresses = vec![address("lo", "10.255.255.254"), address("lo", "127.0.0.1"), public.clone()];
        assert_eq!(ranked(addresses), [public.ip]);
    }
}

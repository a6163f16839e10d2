//! Which of this machine's addresses phones are most likely to reach.
//!
//! The route to the internet is no guide: a VPN takes it over, and a network without a gateway has none. So the addresses
//! of all interfaces are ranked. The ranking is a guess, and the host can pick any other candidate.

use std::net::{IpAddr, SocketAddr};

use netdev::Interface;
use netdev::interface::types::InterfaceType;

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
    ranked(&netdev::get_interfaces()).into_iter().find(IpAddr::is_ipv4)
}

/// The addresses at which other devices may reach a server that listens on all interfaces, the best first.
pub(crate) fn candidates(bound: SocketAddr) -> Vec<SocketAddr> {
    let served = ranked(&netdev::get_interfaces()).into_iter().filter(|ip| ip.is_ipv4() || bound.is_ipv6());
    served.map(|ip| SocketAddr::new(ip, bound.port())).collect()
}

fn ranked(interfaces: &[Interface]) -> Vec<IpAddr> {
    let mut found = Vec::new();
    for interface in interfaces.iter().filter(|one| one.is_up() && one.is_running() && !one.is_loopback()) {
        let addresses = interface.ip_addrs().into_iter().filter(|ip| fits_in_link(*ip));
        found.extend(addresses.map(|ip| (drawbacks(interface, ip), ip)));
    }
    found.sort_unstable();
    found.into_iter().map(|(_, ip)| ip).collect()
}

/// A link-local IPv6 address needs a zone, which browsers do not accept in a URL.
fn fits_in_link(ip: IpAddr) -> bool {
    !ip.is_unspecified() && !ip.is_loopback() && !matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
}

fn drawbacks(interface: &Interface, ip: IpAddr) -> Drawbacks {
    let has_tunnel_type =
        matches!(interface.if_type, InterfaceType::Tunnel | InterfaceType::Ppp | InterfaceType::ProprietaryVirtual);
    let name = interface.name.to_lowercase();
    let has_inner_name = INNER_NETWORK_PREFIXES.iter().any(|prefix| name.starts_with(prefix));

    Drawbacks {
        is_tunnel_or_container: interface.is_tun() || has_tunnel_type || has_inner_name,
        is_link_local: matches!(ip, IpAddr::V4(ip) if ip.is_link_local()),
        is_not_private: !matches!(ip, IpAddr::V4(ip) if ip.is_private()),
        has_no_gateway: interface.gateway.is_none(),
        is_virtual: !interface.is_physical(),
    }
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use netdev::NetworkDevice;

    use super::*;

    /// The flags of an interface, which are the same on Linux and macOS.
    const UP_AND_RUNNING: u32 = 0x41;
    const BROADCAST: u32 = 0x2;
    const POINT_TO_POINT: u32 = 0x10;

    fn interface(name: &str, network: &str) -> Interface {
        let flags = UP_AND_RUNNING | BROADCAST;
        Interface { name: name.to_owned(), ipv4: vec![network.parse().unwrap()], flags, ..Interface::dummy() }
    }

    fn with_gateway(interface: Interface) -> Interface {
        Interface { gateway: Some(NetworkDevice::new()), ..interface }
    }

    #[test]
    fn the_local_network_comes_before_tunnels_and_containers() {
        let unnamed_vpn =
            Interface { flags: UP_AND_RUNNING | POINT_TO_POINT, ..with_gateway(interface("office", "10.8.0.6/24")) };
        let mut interfaces = vec![
            with_gateway(interface("wlan0", "192.168.7.20/24")),
            interface("eth0", "10.0.0.2/24"),
            with_gateway(interface("eth1", "198.51.100.4/24")),
            interface("eth2", "169.254.3.4/16"),
            unnamed_vpn,
            interface("docker0", "172.17.0.1/16"),
        ];
        let expected: Vec<IpAddr> = interfaces.iter().flat_map(Interface::ip_addrs).collect();

        interfaces.reverse();
        interfaces.push(Interface { flags: 0, ..with_gateway(interface("unplugged", "192.168.0.2/24")) });
        interfaces.push(interface("unconfigured", "0.0.0.0/8"));
        assert_eq!(ranked(&interfaces), expected);
    }
}

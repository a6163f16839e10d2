//! This computer's IP addresses on Linux, where the kernel lists its routes in a file.

use std::fs;
use std::path::Path;

use super::InterfaceAddress;

/// This computer's IP addresses, including those of the loopback interface.
pub fn addresses() -> Vec<InterfaceAddress> {
    let routes = fs::read_to_string("/proc/net/route").unwrap_or_default();
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let describe = |interface: if_addrs::Interface| InterfaceAddress {
        ip: interface.ip(),
        is_tunnel: interface.is_p2p(),
        is_physical: Path::new("/sys/class/net").join(&interface.name).join("device").exists(),
        has_gateway: has_gateway(&routes, &interface.name),
        name: interface.name,
    };
    interfaces.into_iter().filter(if_addrs::Interface::is_oper_up).map(describe).collect()
}

/// Whether the interface has a default route through a gateway. Each line of `routes` starts with an interface, a
/// destination and a gateway, and the addresses are hexadecimal.
fn has_gateway(routes: &str, interface: &str) -> bool {
    const UNSPECIFIED: &str = "00000000";
    routes.lines().any(|route| {
        let fields: Vec<&str> = route.split_whitespace().collect();
        matches!(fields[..], [name, UNSPECIFIED, gateway, ..] if name == interface && gateway != UNSPECIFIED)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_default_route_through_another_host_is_a_gateway() {
        let routes = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\n\
            tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\n\
            wlan0\t00000000\t0107A8C0\t0003\t0\t0\t600\t00000000\n\
            eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\n\
            eth1\t0000100A\t0100100A\t0003\t0\t0\t0\t0000FFFF\n";
        let found = ["wlan0", "tun0", "eth0", "eth1", "wlan"].map(|name| has_gateway(routes, name));
        assert_eq!(found, [true, false, false, false, false]);
    }

    #[test]
    fn the_loopback_interface_is_listed_without_a_gateway() {
        let loopback = addresses().into_iter().find(|address| address.ip.is_loopback()).unwrap();
        assert!(!loopback.has_gateway && !loopback.is_physical && !loopback.is_tunnel, "{loopback:?}");
    }
}

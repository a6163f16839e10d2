//! The addresses of this machine's network interfaces.

use std::net::IpAddr;

#[cfg(target_os = "linux")]
mod linux;

/// An address of an interface that is up and connected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InterfaceAddress {
    /// The interface's name, such as `wlan0`, or `Wi-Fi` on Windows.
    pub name: String,
    pub ip: IpAddr,
    /// Whether the system reports the interface as a tunnel. Many VPNs look like Ethernet instead.
    pub is_tunnel: bool,
    /// Whether the interface is backed by hardware, such as a Wi-Fi card.
    pub is_physical: bool,
    pub has_gateway: bool,
}

#[cfg(target_os = "linux")]
pub use linux::addresses;

/// The addresses, including those of the loopback interface.
#[cfg(not(target_os = "linux"))]
pub fn addresses() -> Vec<InterfaceAddress> {
    use netdev::interface::types::InterfaceType::{Ppp, ProprietaryVirtual, Tunnel};

    let mut addresses = Vec::new();
    for interface in netdev::interfaces().filter(|interface| interface.is_up() && interface.is_running()) {
        // On Windows, `name` is a GUID. On macOS, `name` shows the kind of interface, as in `utun3`.
        let name = match &interface.friendly_name {
            Some(friendly_name) if cfg!(windows) => friendly_name,
            _ => &interface.name,
        };
        addresses.extend(interface.ip_addrs().into_iter().map(|ip| InterfaceAddress {
            name: name.clone(),
            ip,
            is_tunnel: interface.is_tun() || matches!(interface.if_type, Tunnel | Ppp | ProprietaryVirtual),
            is_physical: interface.is_physical(),
            has_gateway: interface.gateway.is_some(),
        }));
    }
    addresses
}

//! Classifies IP addresses as public or not.
//!
//! This uses IANA's special-purpose registries and recognizes IPv4 addresses embedded in IPv6. The
//! standard library's `is_global` is unstable and covers few of those embeddings.
//!
//! An address counts as public only if it is known to be.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// A range: its first address and prefix length.
type Range4 = ([u8; 4], u32);
type Range6 = ([u16; 8], u32);

/// IPv4 ranges that are not public.
const SPECIAL_V4: [Range4; 16] = [
    ([0, 0, 0, 0], 8),        // this network
    ([10, 0, 0, 0], 8),       // private
    ([100, 64, 0, 0], 10),    // carrier-grade NAT
    ([127, 0, 0, 0], 8),      // loopback
    ([168, 63, 129, 16], 32), // cloud metadata at a public address
    ([169, 254, 0, 0], 16),   // link-local, metadata of most clouds
    ([172, 16, 0, 0], 12),    // private
    ([192, 0, 0, 0], 24),     // protocol assignments
    ([192, 0, 2, 0], 24),     // documentation
    ([192, 88, 99, 0], 24),   // 6to4 relays
    ([192, 168, 0, 0], 16),   // private
    ([198, 18, 0, 0], 15),    // benchmarking
    ([198, 51, 100, 0], 24),  // documentation
    ([203, 0, 113, 0], 24),   // documentation
    ([224, 0, 0, 0], 4),      // multicast
    ([240, 0, 0, 0], 4),      // reserved, broadcast
];

/// The only IPv6 range that IANA allocates public addresses from.
const GLOBAL_UNICAST: Range6 = ([0x2000, 0, 0, 0, 0, 0, 0, 0], 3);

/// The parts of that range that are not public.
const SPECIAL_V6: [Range6; 5] = [
    ([0x2001, 0, 0, 0, 0, 0, 0, 0], 23), // Teredo, ORCHID, benchmarks
    ([0x2001, 0xdb8, 0, 0, 0, 0, 0, 0], 32), // documentation
    ([0x2002, 0, 0, 0, 0, 0, 0, 0], 16), // 6to4, which embeds an IPv4 address
    ([0x3ffe, 0, 0, 0, 0, 0, 0, 0], 16), // the former 6bone
    ([0x3fff, 0, 0, 0, 0, 0, 0, 0], 20), // documentation
];

/// Cloud metadata services, which hand out credentials. No setting can allow these.
const METADATA_V4: [Range4; 4] = [
    ([169, 254, 0, 0], 16),
    ([168, 63, 129, 16], 32),
    ([100, 100, 100, 200], 32),
    ([192, 0, 0, 192], 32),
];
const METADATA_V6: [Range6; 4] = [
    ([0xfd00, 0x42, 0, 0, 0, 0, 0, 0x42], 128),
    ([0xfd00, 0xec2, 0, 0, 0, 0, 0, 0], 32),
    ([0xfd20, 0xce, 0, 0, 0, 0, 0, 0], 32),
    ([0xfe80, 0, 0, 0, 0, 0, 0, 0], 10),
];

fn within_v4(address: Ipv4Addr, ranges: &[Range4]) -> bool {
    let same = |(first, bits): &Range4| {
        (u32::from(address) ^ u32::from_be_bytes(*first)) >> (32 - bits) == 0
    };
    ranges.iter().any(same)
}

fn within_v6(address: Ipv6Addr, ranges: &[Range6]) -> bool {
    let same = |(first, bits): &Range6| {
        (u128::from(address) ^ u128::from(Ipv6Addr::from(*first))) >> (128 - bits) == 0
    };
    ranges.iter().any(same)
}

/// Returns the loopback address for `localhost` and its subdomains, without using a resolver.
pub(crate) fn localhost(name: &str) -> Option<IpAddr> {
    let is_localhost = name == "localhost" || name.ends_with(".localhost");
    is_localhost.then_some(IpAddr::V4(Ipv4Addr::LOCALHOST))
}

/// Maps a NAT64 address (`64:ff9b::/96`) to the IPv4 address that it reaches.
pub(crate) fn translated(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V6(v6) if v6.segments()[..6] == [0x64, 0xff9b, 0, 0, 0, 0] => last_four(v6).into(),
        other => other,
    }
}

/// Whether the address is on the public internet.
pub(crate) fn is_public(address: IpAddr) -> bool {
    match translated(address) {
        IpAddr::V4(v4) => !within_v4(v4, &SPECIAL_V4),
        IpAddr::V6(v6) => within_v6(v6, &[GLOBAL_UNICAST]) && !within_v6(v6, &SPECIAL_V6),
    }
}

/// Whether the address, in any notation, may reach a cloud metadata service.
pub(crate) fn is_metadata(address: IpAddr) -> bool {
    match translated(address) {
        IpAddr::V4(v4) => within_v4(v4, &METADATA_V4),
        // A public address may end with the same digits by chance.
        IpAddr::V6(v6) if !is_public(address) => {
            within_v6(v6, &METADATA_V6)
                || embedded_v4(v6).into_iter().any(|v4| within_v4(v4, &METADATA_V4))
        }
        IpAddr::V6(_) => false,
    }
}

/// Returns the IPv4 addresses that an IPv6 address may embed: at the end, after the 6to4 prefix, or
/// inverted at the end (Teredo).
fn embedded_v4(address: Ipv6Addr) -> [Ipv4Addr; 3] {
    let [.., a, b] = address.segments();
    let [_, c, d, ..] = address.segments();
    let join = |high: u16, low: u16| Ipv4Addr::from((u32::from(high) << 16) | u32::from(low));
    [join(a, b), join(c, d), join(!a, !b)]
}

fn last_four(address: Ipv6Addr) -> Ipv4Addr {
    embedded_v4(address)[0]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The registry in CIDR notation, written independently of `SPECIAL_V4`.
    const REGISTRY: &str = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 \
        169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 \
        198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 224.0.0.0/4 240.0.0.0/4";

    /// First and last address of each range.
    fn registry() -> Vec<(u32, u32)> {
        let net = |text: &str| {
            let net: ipnet::Ipv4Net = text.parse().expect("a range");
            (u32::from(net.network()), u32::from(net.broadcast()))
        };
        REGISTRY.split_whitespace().map(net).collect()
    }

    /// The classification can only change at a range boundary of the table or the registry. Testing
    /// each interval between boundaries therefore covers all 2^32 addresses.
    #[test]
    fn every_ipv4_address_is_classified_as_in_the_registry() {
        let registry = registry();
        let own = SPECIAL_V4.iter().map(|(first, bits)| {
            let first = u32::from_be_bytes(*first);
            (first, first | u32::MAX.checked_shr(*bits).unwrap_or(0))
        });
        let mut starts: Vec<u64> = registry
            .iter()
            .copied()
            .chain(own)
            .flat_map(|(first, last)| [u64::from(first), u64::from(last) + 1])
            .chain([0, 1 << 32])
            .collect();
        starts.sort_unstable();
        starts.dedup();

        let mut covered = 0;
        for interval in starts.windows(2) {
            let first = interval[0];
            let last = interval[1] - 1;
            covered += last - first + 1;
            for address in [first, u64::midpoint(first, last), last] {
                let address = u32::try_from(address).expect("below 2^32");
                let special = registry.iter().any(|(a, b)| (*a..=*b).contains(&address));
                let address = Ipv4Addr::from(address);
                assert_eq!(is_public(address.into()), !special, "{address}");
            }
        }
        assert_eq!(covered, 1 << 32, "no address is left out");
    }

    #[test]
    fn non_public_ipv6_addresses_are_recognized_in_every_form() {
        for address in [
            "::",
            "::1",
            "::127.0.0.1",
            "::8.8.8.8",
            "::ffff:127.0.0.1",
            "::ffff:8.8.8.8",
            "::ffff:0:127.0.0.1",
            "::5efe:127.0.0.1",
            "64:ff9b::7f00:1",
            "64:ff9b::a00:1",
            "64:ff9b:1::7f00:1",
            "100::1",
            "100:0:0:1::1",
            "200::1",
            "1fff:ffff::1",
            "3ffe::1",
            "4000::1",
            "e000::1",
            "2001::1",
            "2001:1ff::1",
            "2001:db8::1",
            "2002:7f00:1::",
            "2002:808:808::",
            "3fff::1",
            "3fff:fff::1",
            "5f00::1",
            "fc00::1",
            "fd00:ec2::254",
            "fdff::1",
            "fe80::1",
            "febf::1",
            "fec0::1",
            "feff::1",
            "ff02::1",
        ] {
            assert!(!is_public(address.parse().expect(address)), "{address}");
        }
        for address in ["64:ff9b::808:808", "2001:200::1", "2606:4700::1111", "2a00:1450::1"] {
            assert!(is_public(address.parse().expect(address)), "{address}");
        }
    }

    #[test]
    fn metadata_addresses_are_recognized_in_every_form() {
        for address in [
            "169.254.169.254",
            "169.254.170.2",
            "168.63.129.16",
            "100.100.100.200",
            "192.0.0.192",
            "::ffff:169.254.169.254",
            "::169.254.169.254",
            "64:ff9b::a9fe:a9fe",
            "2002:a9fe:a9fe::",
            "64:ff9b:1::a9fe:a9fe",
            "2001::5601:5601",
            "2001::57c0:7eef",
            "fd00:ec2::254",
            "fd20:ce::254",
            "fd00:42::42",
        ] {
            assert!(is_metadata(address.parse().expect(address)), "{address}");
        }
        for address in [
            "127.0.0.1",
            "10.0.0.1",
            "::1",
            "fd12::1",
            "fd00:42::43",
            "8.8.8.8",
            "2606:a9fe::a9fe:a9fe",
        ] {
            assert!(!is_metadata(address.parse().expect(address)), "{address}");
        }
    }
}

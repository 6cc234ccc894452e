//! Blocks of IP addresses in CIDR notation, which the host of an ACL may be (Kafka: `CidrUtils`).

use std::net::IpAddr;

/// An IPv4 or IPv6 address, of which only the first `prefix` bits count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cidr {
    address: IpAddr,
    prefix: u32,
}

impl Cidr {
    /// Parses a block such as `10.0.0.0/8` or `2001:db8::/32`.
    ///
    /// # Errors
    /// The reason why `text` is not one, in the words of Kafka's response.
    pub fn parse(text: &str) -> Result<Self, String> {
        let malformed = || format!("Could not parse [{text}]");
        let (address, prefix) = text.split_once('/').ok_or_else(malformed)?;
        let is_number = |digits: &str, max_len| {
            (1..=max_len).contains(&digits.len()) && digits.bytes().all(|digit| digit.is_ascii_digit())
        };
        let number = |digits: &str, max: u32| {
            let value: u32 = digits.parse().map_err(|_| malformed())?;
            if value <= max { Ok(value) } else { Err(format!("Value [{value}] not in range [0,{max}]")) }
        };
        if address.contains(':') {
            let address = IpAddr::V6(address.parse().map_err(|_| malformed())?);
            return if is_number(prefix, 3) {
                Ok(Self { address, prefix: number(prefix, 128)? })
            } else {
                Err(malformed())
            };
        }
        // Unlike Rust's parser, Kafka's allows leading zeros.
        let octets: Vec<&str> = address.split('.').collect();
        if octets.len() != 4 || !octets.iter().all(|octet| is_number(octet, 3)) || !is_number(prefix, 2) {
            return Err(malformed());
        }
        let bits = octets.iter().try_fold(0, |bits, octet| number(octet, 255).map(|octet| bits << 8 | octet))?;
        Ok(Self { address: IpAddr::V4(bits.into()), prefix: number(prefix, 32)? })
    }

    /// Whether `host` is an address of the same family within this block.
    pub fn contains(&self, host: &str) -> bool {
        let equal_bits = match (self.address, host.parse()) {
            (IpAddr::V4(block), Ok(IpAddr::V4(host))) => (block.to_bits() ^ host.to_bits()).leading_zeros(),
            (IpAddr::V6(block), Ok(IpAddr::V6(host))) => (block.to_bits() ^ host.to_bits()).leading_zeros(),
            _ => return false,
        };
        equal_bits >= self.prefix
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_contains_the_addresses_with_its_prefix() {
        for (block, inside, outside) in [
            ("10.1.2.3/16", "10.1.0.0", "10.2.0.0"),
            ("010.0.0.1/32", "10.0.0.1", "10.0.0.0"),
            ("0.0.0.0/0", "255.255.255.255", "0:0:0:0:0:0:0:1"),
            ("2001:db8::/32", "2001:db8:0:0:0:0:0:1", "2001:db9:0:0:0:0:0:1"),
            ("::/0", "0:0:0:0:0:0:0:1", "localhost"),
        ] {
            let cidr = Cidr::parse(block).unwrap();
            assert!(cidr.contains(inside) && !cidr.contains(outside), "{block}");
        }
        for text in ["10.0.0.0/33", "10.0.0/8", "256.0.0.0/8", "10.0.0.0/+8", "::/129", "a/b", "/"] {
            assert!(Cidr::parse(text).is_err(), "{text}");
        }
    }
}

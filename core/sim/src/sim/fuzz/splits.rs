//! Makes transactional producers fill batches beyond `max.message.bytes`, so that they split them (KIP-126).

use super::any::Generator;

impl Generator {
    pub(super) fn oversized_batches(&mut self) {
        let is_transactional = |name: &&str| self.text.contains(&format!(",{name}.transactional.id="));
        let producers: Vec<&str> = ["P1", "P2", "P3", "P4"].into_iter().filter(is_transactional).collect();
        if producers.is_empty() || self.rng.u8(..100) >= 30 {
            return;
        }
        // A record has up to 300 bytes, so with the lowest limit some parts fail too. Applications keep the default
        // limit, because they would repeat a transaction that times out while its parts are sent one at a time.
        self.option(100, "orders.max.message.bytes", &["250", "400", "400", "800"]);
        for name in producers {
            self.remove(|key| key == format!("{name}.batch.size"));
            self.replace(&format!("{name}.linger.ms"), &["200", "400"]);
        }
    }
}

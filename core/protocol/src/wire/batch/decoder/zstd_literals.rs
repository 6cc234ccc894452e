//! The literals section of a compressed zstd block (RFC 8878, 3.1.1.3.1), and a check of its Huffman streams. The check
//! adds up the lengths of the codes, and produces no literals.

const RAW: u8 = 0;
const RLE: u8 = 1;
/// The type of a section that describes its own Huffman code. The fourth type reuses the previous code.
const COMPRESSED: u8 = 2;
const MAX_CODE_BITS: u32 = 11;
/// The number of codes that are certain to be within the result of [`Bits::peek`].
const CODES_PER_PEEK: usize = 5;
const MAX_WEIGHTS: usize = 255;
const MAX_ACCURACY_LOG: u32 = 6;

/// The length of the code at the start of each possible run of `MAX_CODE_BITS` bits.
type CodeLengths = [u8; 1 << MAX_CODE_BITS];

pub(super) struct Literals<'a> {
    kind: u8,
    count: usize,
    is_one_stream: bool,
    content: &'a [u8],
    /// The rest of the block.
    pub sequences: &'a [u8],
}

impl<'a> Literals<'a> {
    /// Splits the section from the start of `block`. Returns `None` if it is truncated.
    pub fn read(block: &'a [u8]) -> Option<Self> {
        let kind = block.first()? & 0x03;
        let format = block[0] >> 2 & 0x03;
        let (header_len, count_at, count_bits) = match (kind, format) {
            (RAW | RLE, 0 | 2) => (1, 3, 5),
            (RAW | RLE, 1) => (2, 4, 12),
            (RAW | RLE, _) => (3, 4, 20),
            (_, 0 | 1) => (3, 4, 10),
            (_, 2) => (4, 4, 14),
            (_, _) => (5, 4, 18),
        };

        let sizes = little_endian(block, 0, header_len)? >> count_at;
        let count = (sizes & ((1 << count_bits) - 1)) as usize;
        let len = match kind {
            RAW => count,
            RLE => 1,
            _ => (sizes >> count_bits) as usize,
        };
        let (content, sequences) = block[header_len..].split_at_checked(len)?;
        Some(Self { kind, count, is_one_stream: format == 0, content, sequences })
    }

    /// Returns `None` unless each Huffman stream holds exactly its share of the literals. `code` is the frame's latest
    /// Huffman code.
    pub fn check(&self, code: &mut Option<CodeLengths>) -> Option<()> {
        let mut rest = self.content;
        match self.kind {
            RAW | RLE => return Some(()),
            COMPRESSED => *code = code_lengths(read_weights(&mut rest)?),
            _ => {}
        }
        let code = code.as_ref()?;
        if self.is_one_stream {
            return Bits::new(rest)?.ends_after(code, self.count).then_some(());
        }

        let jumps = rest.split_off(..6)?;
        let mut split = |at| Bits::new(rest.split_off(..little_endian(jumps, at, 2)? as usize)?);
        let mut streams = [split(0)?, split(2)?, split(4)?, Bits::new(rest)?];
        let share = self.count.div_ceil(4);
        let last_share = self.count.checked_sub(3 * share)?;

        // Each look-up waits for the previous one of its stream, so the processor is only kept busy by alternating.
        let rounds = last_share / CODES_PER_PEEK;
        for _ in 0..rounds {
            for stream in &mut streams {
                stream.skip_codes(code, CODES_PER_PEEK);
            }
        }
        let mut shares = streams.into_iter().zip([share, share, share, last_share]);
        shares.all(|(stream, share)| stream.ends_after(code, share - rounds * CODES_PER_PEEK)).then_some(())
    }
}

/// Reads the `len` bytes at position `from` as a little-endian number, or returns `None` if the input is too short.
pub(super) fn little_endian(bytes: &[u8], from: usize, len: usize) -> Option<u64> {
    Some(bytes.get(from..from + len)?.iter().rev().fold(0, |number, &byte| number << 8 | u64::from(byte)))
}

/// A stream that is read backwards, from below the highest set bit of its last byte.
struct Bits<'a> {
    bytes: &'a [u8],
    /// The number of unread bits, which is negative after a read beyond the stream's start.
    left: isize,
}

impl<'a> Bits<'a> {
    fn new(bytes: &'a [u8]) -> Option<Self> {
        let in_last = bytes.last()?.checked_ilog2()?;
        Some(Self { bytes, left: 8 * (bytes.len() as isize - 1) + in_last as isize })
    }

    /// Returns at least the next 57 bits, as the highest ones. Bits beyond the stream's start are zeros.
    #[inline(always)]
    fn peek(&self) -> u64 {
        let left = self.left.max(0) as usize;
        let unread = &self.bytes[..left.div_ceil(8)];
        let word = match unread.last_chunk() {
            Some(last) => u64::from_le_bytes(*last),
            None => unread.iter().fold(0, |word, &byte| word >> 8 | u64::from(byte) << 56),
        };
        word << (8 * unread.len() - left)
    }

    fn read(&mut self, count: u32) -> usize {
        let value = self.peek().unbounded_shr(64 - count);
        self.left -= count as isize;
        value as usize
    }

    #[inline(always)]
    fn skip_codes(&mut self, code: &CodeLengths, count: usize) {
        let mut word = self.peek();
        for _ in 0..count {
            let len = code[(word >> (64 - MAX_CODE_BITS)) as usize];
            word <<= len;
            self.left -= isize::from(len);
        }
    }

    fn ends_after(mut self, code: &CodeLengths, count: usize) -> bool {
        for _ in 0..count {
            self.skip_codes(code, 1);
        }
        self.left == 0
    }
}

/// Builds a Huffman code from the weights of all its symbols but the last (RFC 8878, 4.2.1.3).
fn code_lengths(weights: Vec<u8>) -> Option<CodeLengths> {
    let mut shares = [0_usize; MAX_CODE_BITS as usize];
    for weight in weights.into_iter().filter(|&weight| weight > 0) {
        let share = shares.get_mut(usize::from(weight) - 1)?;
        *share += 1 << (weight - 1);
    }

    let total: usize = shares.iter().sum();
    let longest = total.checked_ilog2()? + 1;
    let scale = MAX_CODE_BITS.checked_sub(longest)?;
    let last = Some((1 << longest) - total).filter(|last| last.is_power_of_two())?;
    shares[last.ilog2() as usize] += last;

    let mut lengths = [0; 1 << MAX_CODE_BITS];
    let mut rest = &mut lengths[..];
    for (len, share) in (1..=longest as u8).rev().zip(shares) {
        rest.split_off_mut(..share << scale)?.fill(len);
    }
    Some(lengths)
}

/// Consumes the description of a Huffman code from `rest`, and returns its weights (RFC 8878, 4.2.1.1 and 4.2.1.2).
fn read_weights(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let header = usize::from(*rest.split_off_first()?);
    if header >= 128 {
        let count = header - 127;
        let pairs = rest.split_off(..count.div_ceil(2))?;
        return Some(pairs.iter().flat_map(|pair| [pair >> 4, pair & 0x0f]).take(count).collect());
    }

    let mut compressed = rest.split_off(..header)?;
    let table = read_states(&mut compressed)?;
    let accuracy_log = table.len().ilog2();
    let mut bits = Bits::new(compressed)?;
    let mut states = [bits.read(accuracy_log), bits.read(accuracy_log)];
    let mut weights = Vec::with_capacity(MAX_WEIGHTS);
    while weights.len() + 2 <= MAX_WEIGHTS {
        let (weight, rank) = table[states[0]];
        let count = accuracy_log - rank.ilog2();
        weights.push(weight);
        states = [states[1], (rank << count) - table.len() + bits.read(count)];
        if bits.left < 0 {
            weights.push(table[states[0]].0);
            return Some(weights);
        }
    }
    None
}

/// Consumes the description of an FSE table from `rest` (RFC 8878, 4.1.1). Returns each state's symbol, and its rank among
/// that symbol's states, which is counted from their number.
fn read_states(rest: &mut &[u8]) -> Option<Vec<(u8, usize)>> {
    let accuracy_log = Some(u32::from(rest.first()? & 0x0f) + 5).filter(|&log| log <= MAX_ACCURACY_LOG)?;
    let size = 1 << accuracy_log;
    let probabilities = read_probabilities(rest, size)?;

    let mut table = vec![(0, 0); size];
    let mut shared = size;
    for (symbol, _) in (0..).zip(&probabilities).filter(|(_, probability)| probability.is_none()) {
        shared -= 1;
        table[shared].0 = symbol;
    }
    let mut spread = (0..size).map(|i| (i * (size / 2 + size / 8 + 3)) & (size - 1)).filter(|&state| state < shared);
    for (symbol, probability) in (0..).zip(&probabilities) {
        for state in spread.by_ref().take(probability.unwrap_or(0)) {
            table[state].0 = symbol;
        }
    }

    let mut ranks: Vec<usize> = probabilities.iter().map(|probability| probability.unwrap_or(1)).collect();
    for (symbol, rank) in &mut table {
        *rank = ranks[usize::from(*symbol)];
        ranks[usize::from(*symbol)] += 1;
    }
    Some(table)
}

/// Returns each weight's number of states, of `size` in all. `None` is the probability "less than 1", which takes one.
fn read_probabilities(rest: &mut &[u8], size: usize) -> Option<Vec<Option<usize>>> {
    let bytes = *rest;
    let mut position = 4;
    let mut read = |count: u32| {
        let value = little_endian(bytes, position / 8, 2)? as usize >> (position % 8);
        position += count as usize;
        Some(value & ((1 << count) - 1))
    };

    let mut probabilities = Vec::new();
    let mut left = size;
    while left > 0 {
        // The smallest values take one bit less than the others.
        let bits = (left + 1).ilog2();
        let short_values = (2 << bits) - (left + 2);
        let mut value = read(bits)?;
        if value >= short_values {
            value += read(1)? * ((1 << bits) - short_values);
        }
        let probability = value.checked_sub(1);
        left = left.checked_sub(probability.unwrap_or(1))?;
        probabilities.push(probability);

        let mut has_zeros = probability == Some(0);
        while has_zeros {
            let zeros = read(2)?;
            probabilities.resize(probabilities.len() + zeros, Some(0));
            has_zeros = zeros == 3;
        }
    }
    *rest = bytes.get(position.div_ceil(8)..)?;
    (probabilities.len() <= MAX_CODE_BITS as usize + 1).then_some(probabilities)
}

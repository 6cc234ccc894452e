//! The iterators over all entries of a map or set.

use std::{iter::Flatten, slice, vec};

use crate::work;

/// Defines an iterator that walks over `$chunks`, and turns each entry into an `$item`. It knows its length, so that
/// `collect()` allocates once and serializers can write the length first.
macro_rules! iterator {
    ($name:ident<$($parameter:tt),*>, $chunks:ty, $item:ty, $convert:expr) => {
        pub struct $name<$($parameter),*> {
            entries: Flatten<$chunks>,
            left: usize,
        }

        impl<$($parameter),*> $name<$($parameter),*> {
            pub(super) fn new(chunks: $chunks, left: usize) -> Self {
                Self { entries: chunks.flatten(), left }
            }
        }

        impl<$($parameter),*> Iterator for $name<$($parameter),*> {
            type Item = $item;

            fn next(&mut self) -> Option<$item> {
                self.left = self.left.checked_sub(1)?;
                work::count(1);
                self.entries.next().map($convert)
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                (self.left, Some(self.left))
            }

            fn last(mut self) -> Option<$item> {
                self.next_back()
            }
        }

        impl<$($parameter),*> DoubleEndedIterator for $name<$($parameter),*> {
            fn next_back(&mut self) -> Option<$item> {
                self.left = self.left.checked_sub(1)?;
                work::count(1);
                self.entries.next_back().map($convert)
            }
        }

        impl<$($parameter),*> ExactSizeIterator for $name<$($parameter),*> {}
    };
}

type Chunks<'a, K, V> = slice::Iter<'a, Vec<(K, V)>>;
type ChunksMut<'a, K, V> = slice::IterMut<'a, Vec<(K, V)>>;

iterator!(Iter<'a, K, V>, Chunks<'a, K, V>, (&'a K, &'a V), |(key, value)| (key, value));
iterator!(Keys<'a, K, V>, Chunks<'a, K, V>, &'a K, |(key, _)| key);
iterator!(Values<'a, K, V>, Chunks<'a, K, V>, &'a V, |(_, value)| value);
iterator!(IterMut<'a, K, V>, ChunksMut<'a, K, V>, (&'a K, &'a mut V), |(key, value)| (&*key, value));
iterator!(ValuesMut<'a, K, V>, ChunksMut<'a, K, V>, &'a mut V, |(_, value)| value);
iterator!(IntoIter<K, V>, vec::IntoIter<Vec<(K, V)>>, (K, V), |entry| entry);
iterator!(IntoKeys<K, V>, vec::IntoIter<Vec<(K, V)>>, K, |(key, _)| key);

// A derived `Clone` would require the keys and values to be `Clone`.

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Self { entries: self.entries.clone(), left: self.left }
    }
}

impl<K, V> Clone for Keys<'_, K, V> {
    fn clone(&self) -> Self {
        Self { entries: self.entries.clone(), left: self.left }
    }
}

impl<K, V> Clone for Values<'_, K, V> {
    fn clone(&self) -> Self {
        Self { entries: self.entries.clone(), left: self.left }
    }
}

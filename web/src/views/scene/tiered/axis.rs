//! The offset axis that the remote tier and the brokers share. Each of the leader's segments gets one column, and a
//! long log is folded after its first segment.

use std::ops::Range;

use lab_common::order::Order;

pub(super) struct SegmentAxis {
    /// The first offset of each column, followed by the end of the last one.
    edges: Vec<i64>,
    /// The offsets of the column that stands for several segments. Empty if all segments fit.
    pub fold: Range<i64>,
    left: f64,
    pub column: f64,
}

impl SegmentAxis {
    /// Divides `width` pixels from `left` into `columns`, for segments that begin at `starts`, up to the offset `end`.
    pub(super) fn new(mut starts: Vec<i64>, end: i64, (left, width): (f64, f64), columns: usize) -> Self {
        starts.order_by(Ord::cmp);
        starts.dedup();
        let (columns, mut fold) = (columns.max(3), 0..0);
        if starts.len() > columns {
            let resume = starts.len() - (columns - 2);
            fold = starts[1]..starts[resume];
            starts.drain(2..resume);
        }
        // An empty active segment still needs a column.
        starts.push(end.max(starts.last().map_or(0, |last| last + 1)));
        Self { edges: starts, fold, left, column: width / columns as f64 }
    }

    /// Returns the horizontal position at which `offset` begins.
    pub(super) fn x(&self, offset: i64) -> f64 {
        let share = |pair: &[i64]| ((offset - pair[0]) as f64 / (pair[1] - pair[0]) as f64).clamp(0.0, 1.0);
        self.left + self.column * self.edges.windows(2).map(share).sum::<f64>()
    }

    /// Returns the centre of the column that contains `offset`.
    pub(super) fn center(&self, offset: i64) -> f64 {
        let index = self.edges[..self.edges.len() - 1].partition_point(|edge| *edge <= offset).saturating_sub(1);
        self.left + self.column * (index as f64 + 0.5)
    }

    pub(super) fn end(&self) -> i64 {
        self.edges[self.edges.len() - 1]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_its_oldest_and_newest_segments() {
        let axis = SegmentAxis::new((0..10).map(|index| index * 4).collect(), 36, (0.0, 500.0), 5);
        assert_eq!(axis.fold, 4..28);
        assert_eq!([0, 4, 16, 28, 36, 37].map(|offset| axis.x(offset) as i32), [0, 100, 150, 200, 400, 500]);
        assert_eq!([0, 27, 99].map(|offset| axis.center(offset) as i32), [50, 150, 450]);
        assert!(SegmentAxis::new(vec![8, 0, 8], 9, (0.0, 500.0), 5).fold.is_empty());
    }
}

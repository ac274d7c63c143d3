//! Evens out the bytes in the log directories of one broker, in proportion to the sizes of their
//! file systems.

use std::cmp::Reverse;

use super::{DirectoryMove, MIN_BYTE_SCALE, TOLERANCE};
use crate::inventory::LogDirectory;

pub(super) fn even_out(broker: i32, directories: &[LogDirectory]) -> Vec<DirectoryMove> {
    let open: Vec<_> = directories.iter().filter(|it| it.takes_replicas).collect();
    let capacities: Option<Vec<u64>> = open.iter().map(|it| it.total_bytes).collect();
    let capacities = capacities.unwrap_or_else(|| vec![1; open.len()]);
    let fill = open.iter().map(|it| it.bytes()).sum::<u64>() as f64
        / capacities.iter().sum::<u64>() as f64;
    let shares: Vec<f64> = capacities.iter().map(|capacity| *capacity as f64 * fill).collect();
    let mut surplus: Vec<f64> =
        open.iter().zip(&shares).map(|(it, share)| it.bytes() as f64 - share).collect();
    let is_even = |surplus: &[f64]| {
        surplus
            .iter()
            .zip(&shares)
            .all(|(bytes, share)| bytes.abs() <= TOLERANCE * share.max(MIN_BYTE_SCALE))
    };

    let replicas = open
        .iter()
        .enumerate()
        .flat_map(|(from, it)| it.replicas.iter().map(move |replica| (from, replica)));
    let mut replicas: Vec<_> = replicas.filter(|(_, (_, bytes))| **bytes > 0).collect();
    replicas.sort_by_key(|(_, (_, bytes))| Reverse(**bytes));

    let mut moves = Vec::new();
    for (from, (partition, &bytes)) in replicas {
        if is_even(&surplus) {
            break;
        }
        let to = (0..open.len()).min_by(|a, b| surplus[*a].total_cmp(&surplus[*b])).unwrap_or(from);

        // Move a replica only if neither log directory ends up further from its target size.
        let gap = surplus[from].min(-surplus[to]);
        if (bytes as f64) < 2.0 * gap
            && super::space::free_in(open[to]).is_none_or(|usable| bytes < usable)
        {
            surplus[from] -= bytes as f64;
            surplus[to] += bytes as f64;
            moves.push(DirectoryMove {
                partition: partition.clone(),
                broker,
                to: open[to].path.clone(),
                bytes,
            });
        }
    }

    moves
}

//! Spreads each partition over the racks, by moving replicas out of any rack that holds at least
//! two more of the partition's replicas than another rack.

use super::layout::Layout;

pub(super) fn spread(layout: &mut Layout<'_>) {
    let open = layout.open_brokers();
    for index in 0..layout.partitions.len() {
        while let Some((from, to)) = next_move(layout, index, &open) {
            layout.move_replica(index, from, to);
        }
    }
}

fn next_move(layout: &Layout<'_>, index: usize, open: &[i32]) -> Option<(i32, i32)> {
    let replicas = &layout.partitions[index].replicas;
    let weight = |id: &i32| (layout.replicas_in_rack(index, *id), layout.load(*id).replicas);
    let from = replicas.iter().copied().filter(|id| open.contains(id)).max_by_key(weight)?;
    let crowd = layout.replicas_in_rack(index, from);
    if crowd < 2 {
        return None;
    }
    let to = open.iter().copied().filter(|id| !replicas.contains(id)).min_by_key(weight)?;
    (layout.replicas_in_rack(index, to) + 2 <= crowd).then_some((from, to))
}

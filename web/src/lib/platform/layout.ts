// Places a directed graph in layers, so that records flow in one direction.

export type Edge = { from: string; to: string }
export type Place = { layer: number; lane: number }

function neighbours(edges: Edge[]): (id: string) => string[] {
  const lists = new Map<string, string[]>()
  for (const { from, to } of edges) {
    if (!lists.has(from)) lists.set(from, [])
    lists.get(from)!.push(to)
  }
  return id => lists.get(id) ?? []
}

const reversed = (edges: Edge[]) => edges.map(({ from, to }) => ({ from: to, to: from }))

function reachable(starts: string[], next: (id: string) => string[]): Set<string> {
  const found = new Set(starts)
  for (const id of found) for (const other of next(id)) found.add(other)
  return found
}

/** The given nodes, and all that are upstream or downstream of them. */
export function lineage(ids: string[], edges: Edge[]): Set<string> {
  return new Set([...reachable(ids, neighbours(edges)), ...reachable(ids, neighbours(reversed(edges)))])
}

/** The connected parts, in the order of their first nodes. */
export function components(ids: string[], edges: Edge[]): string[][] {
  const next = neighbours([...edges, ...reversed(edges)])
  const remaining = new Set(ids)
  const parts: string[][] = []
  for (const id of remaining) {
    const part = [...reachable([id], next)]
    part.forEach(member => remaining.delete(member))
    parts.push(part)
  }
  return parts
}

/** Each node follows all that feed it. The edge that closes a cycle is ignored. */
function assignLayers(
  ids: string[],
  next: (id: string) => string[],
): { layers: Map<string, number>; heights: Map<string, number> } {
  const entered = new Set<string>()
  const heights = new Map<string, number>()
  function visit(id: string) {
    if (entered.has(id)) return
    entered.add(id)
    next(id).forEach(visit)
    heights.set(id, Math.max(-1, ...next(id).map(other => heights.get(other) ?? -1)) + 1)
  }
  ids.forEach(visit)
  const layers = new Map(ids.map(id => [id, 0]))
  for (const id of [...heights.keys()].reverse())
    for (const other of next(id))
      if (heights.get(other)! < heights.get(id)!) layers.set(other, Math.max(layers.get(other)!, layers.get(id)! + 1))
  return { layers, heights }
}

/** The longest chain gets the first lane. An edge that skips layers reserves a place in each, so it crosses no node. */
export function layout<E extends Edge>(ids: string[], edges: E[]) {
  const fed = new Set(edges.map(edge => edge.to))
  const sourcesFirst = ids.toSorted((a, b) => Number(fed.has(a)) - Number(fed.has(b)))
  const { layers, heights } = assignLayers(sourcesFirst, neighbours(edges))
  const byHeight = (a: string, b: string) => heights.get(b)! - heights.get(a)! || a.localeCompare(b)
  const places = new Map<string, Place>()
  const routes: { edge: E; places: Place[] }[] = []
  const freeLanes: number[] = []
  function reserve(layer: number, wanted: number): Place {
    const lane = Math.max(wanted, freeLanes[layer] ?? 0)
    freeLanes[layer] = lane + 1
    return { layer, lane }
  }
  function place(id: string, lane: number): Place {
    if (places.has(id)) return places.get(id)!
    const own = reserve(layers.get(id)!, lane)
    places.set(id, own)
    for (const edge of edges.filter(edge => edge.from === id).sort((a, b) => byHeight(a.to, b.to))) {
      const route = [own]
      for (let layer = own.layer + 1; layer < layers.get(edge.to)!; layer++) route.push(reserve(layer, route.at(-1)!.lane))
      routes.push({ edge, places: [...route, place(edge.to, route.at(-1)!.lane)] })
    }
    return own
  }
  for (const id of ids.toSorted(byHeight)) place(id, 0)
  return { places, routes, layers: freeLanes.length, lanes: Math.max(...freeLanes) }
}

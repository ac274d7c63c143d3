import { expect, test } from 'vitest'
import { components, layout, lineage } from './layout'

const edges = (text: string) => text.split(' ').map(([from, to]) => ({ from, to }))

test('a node follows all that feed it, and a long edge passes beside the nodes', () => {
  const { routes } = layout([...'cab'], edges('ac ab bc'))
  const described = routes.map(({ places }) => places.map(({ layer, lane }) => `${layer}.${lane}`).join(' '))
  expect(described.sort()).toEqual(['0.0 1.0', '0.0 1.1 2.0', '1.0 2.0'])
})

test('every graph of four nodes has all its edges, and no two nodes in one place', () => {
  const all = edges('ab ac ad ba bc bd ca cb cd da db dc')
  for (let bits = 0; bits < 2 ** all.length; bits++) {
    const chosen = all.filter((_, index) => bits & (1 << index))
    const { places, routes, lanes } = layout([...'abcd'], chosen)
    const taken = new Set([...places.values()].map(({ layer, lane }) => layer * lanes + lane))
    if (taken.size !== 4 || routes.length !== chosen.length) expect.fail(JSON.stringify(chosen))
  }
}, 120_000)

test('a lineage has no siblings, and a component has', () => {
  expect([...lineage(['b'], edges('ab ac bd'))].sort()).toEqual([...'abd'])
  expect(components([...'bace'], edges('ab ac'))).toEqual([[...'bac'], ['e']])
})

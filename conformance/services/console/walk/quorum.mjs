// Three nodes, of which the second and the third are down.
import { equal } from 'node:assert'
import { api, check, inspect, main, open, see } from './browser.mjs'

check('without a quorum, the overview names it and the nodes that are down', async () => {
  const [[stats]] = await Promise.all([api('POST', '/topic-stats', { names: ['mirrored'] }), open('/')])
  equal(stats.has_all_readers, false)
  await see(main, 'There is no active controller', /Broker 2 (does not respond|is down)/, /Broker 3 (does not respond|is down)/)
  await see(main, 'Unknown, because the groups cannot be listed')
  await inspect('quorum-overview')
})

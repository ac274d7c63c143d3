// Two brokers, of which the second is down.
import { equal, ok } from 'node:assert'
import { api, button, check, click, context, dialog, field, inspect, link, main, open, page, records, row, see } from './browser.mjs'

check('the overview names the broker that is down', async () => {
  await open('/')
  await see(main, /\d problems?/, 'Critical', 'Broker 2')
  await inspect('outage-overview')
})

check('brokers list the partitions that are out of sync', async () => {
  await open('/brokers')
  await see(main, 'Broker 2 is down')
  await see(row('mirrored'), '2 (out of sync)')
  await see(row('split'), 'none')
  const topics = page.getByRole('table', { name: 'Partitions out of sync' }).locator('td:first-child')
  equal((await topics.allInnerTexts()).slice(0, 3).join(), 'split,mirrored,__consumer_offsets')
  await inspect('outage-brokers')
  await link('Broker 2').click()
  // Two of them belong to the topic of the groups' offsets.
  await see(main, 'Its 4 replicas are offline')
})

check('a partition without a leader leaves the others readable', async () => {
  await open('/topics')
  await see(row('split'), '1 offline')
  await link('split').click()
  await see(records, 'on broker 1')
  await see(main, 'Records of partition 1 are missing')
  await inspect('outage-messages')
  await link('Partitions').click()
  await see(main, '1 partition has no leader')
})

check('a partition without a leader is not reassigned', async () => {
  await open('/topics/split/partitions')
  await click('Reassign…')
  await see(dialog, '1 partition has no leader to copy from', 'Broker 2 down', '0 partitions change')
  ok(await field('Replicas of partition 1').isDisabled())
  ok(await button('Reassign', dialog).isDisabled())

  equal((await api('POST', '/topics/split/reassignment-preview', { brokers: [1], replication_factor: 1 })).length, 0)
  const response = await context.request.put('/api/topics/split/reassignment', { data: [{ partition: 1, old: [2], new: [1] }] })
  ok((await response.text()).includes('Partition 1 has no leader'))
})

check('the lag of a partition without a leader is unknown, and not zero', async () => {
  await open('/groups')
  await see(row('half-read'), 'lag unknown: 1 partition unavailable')
  await open('/')
  await see(row('half-read'), 'lag unknown')
  await open('/topics')
  await see(row('split'), 'half-read', 'lag unknown')
  await link('half-read').click()
  await see(main, 'Lag unknown')
  await inspect('outage-group')

  const { series } = await api('GET', '/group/history?id=half-read')
  equal(series.find(({ name }) => name === 'lag').values.includes(0), false)
})

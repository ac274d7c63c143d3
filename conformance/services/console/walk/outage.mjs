// Two brokers, of which the second is down.
import { equal } from 'node:assert'
import { api, check, inspect, link, main, open, records, row, see } from './browser.mjs'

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

// The pipeline with its failures, and a reassignment. The console has a base path, which every request and link must have.
import { deepStrictEqual } from 'node:assert'
import { api, becomes, check, choose, click, context, dialog, field, inspect, link, main, open, page, panel, pick, row, see } from './browser.mjs'

const BASE = '/tools/kafka'
const sidebar = page.getByRole('navigation', { name: 'Main' })
const graph = page.getByRole('figure', { name: 'Pipeline' })
const requested = []

async function inspectWithLinks(name) {
  await inspect(name)
  const links = await page.locator('a[href]').evaluateAll(all => all.map(link => link.pathname))
  deepStrictEqual([...links, ...requested].filter(path => !path.startsWith(BASE)), [])
}

check('the pipeline shows a failed sink, a query that skips records, and dead letters', async () => {
  await api('POST', '/topics', { name: 'orders', partitions: 1 })
  const ksql = `CREATE STREAM orders (item STRING, n INT) WITH (kafka_topic='orders', value_format='JSON');
    SET 'ksql.errors.policy' = 'skip';
    CREATE STREAM large AS SELECT * FROM orders WHERE n > 1;`
  await context.request.post('/sql/ksql', { data: { ksql }, failOnStatusCode: true })
  const sink = { 'connector.class': 'FileStreamSink', topics: 'orders', 'value.converter': 'JsonConverter', 'value.converter.schemas.enable': 'false' }
  const tolerant = { 'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'rejected', 'errors.deadletterqueue.context.headers.enable': 'true' }
  await api('POST', '/connect/connectors', { name: 'strict', config: { ...sink, file: 'strict.txt' } })
  await api('POST', '/connect/connectors', { name: 'archive', config: { ...sink, ...tolerant, file: 'archive.txt' } })
  for (const text of ['{"item":"tea","n":2}', 'broken'])
    await api('POST', '/topics/orders/records', { key: { type: 'null' }, value: { type: 'text', text } })

  await open('/pipeline')
  page.on('request', request => requested.push(new URL(request.url()).pathname))
  await see(graph, 'Sink failed strict', 'Query skipping LARGE', 'Dead letters rejected 1 waiting from connector archive')
  await see(sidebar, 'Critical', 'Connectors 1 failed', 'Dead letters 1')
  await inspectWithLinks('pipeline')
  await link('Details: Topic rejected has 1 waiting dead letter').click()
  await see(main, 'Newest letters')
})

check('errors lead to their record', async () => {
  for (const [title, name] of [['Connector strict has failed', 'connector-record'], ['Query LARGE has skipped 1 record', 'sql-skipped']]) {
    await link(/^Overview/, sidebar).click()
    await link(`Details: ${title}`).click()
    await graph.waitFor()
    await inspectWithLinks(name)
    await link('Show the record').click()
    await see(panel, 'broken')
  }
  await link(/^Dead letters/, sidebar).click()
  await see(row('rejected'), 'orders', 'connector archive')
  await inspectWithLinks('dead-letter-topics')
})

check('internal groups and topics are folded, and name their owners', async () => {
  await open(`${BASE}/groups`)
  await see(main, 'No groups yet')
  await pick('Internal')
  await see(main, 'query LARGE', 'connector archive')
  await open(`${BASE}/topics/__consumer_offsets`)
  await see(main, 'owned by group coordinator', 'commitTimestamp')
  await choose('More actions', 'Delete the topic')
  await see(dialog, 'This is an internal topic')
})

check('a topic gets more replicas, and a partition is moved', async () => {
  const replicas = async () => (await api('GET', '/topics/moved')).partitions.map(partition => partition.isr.toSorted().join())
  await api('POST', '/topics', { name: 'moved', partitions: 2, replication_factor: 1 })
  await open(`${BASE}/topics/moved/partitions`)
  await click('Reassign…')
  await field('Replication factor').fill('3')
  await see(dialog, '2 partitions change')
  await field('Replicas of partition 1').fill('3, 3')
  await see(dialog, 'needs distinct brokers')
  await field('Replicas of partition 1').fill('3, 2')
  await inspectWithLinks('reassign')
  await click('Reassign', dialog)
  await becomes(replicas, ['1,2,3', '2,3'])
})

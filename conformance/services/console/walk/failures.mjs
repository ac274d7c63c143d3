// The failures of the tour's pipeline, on any deployment. The checks know only the console's address and a broker's, in BOOTSTRAP.
import { execFileSync } from 'node:child_process'
import { api, becomes, check, click, context, dialog, inspect, link, main, open, page, panel, records, row, see } from './browser.mjs'

const { HEADWATER_BINARY, BOOTSTRAP, DEPLOYMENT, FILES = '.' } = process.env
const health = page.getByRole('region', { name: 'Health' })
const sidebar = page.getByRole('navigation', { name: 'Main' })
const graph = page.getByRole('figure', { name: 'Pipeline' })

const headwater = (line, input) => execFileSync(HEADWATER_BINARY, [...line.split(' '), '--server', BOOTSTRAP], { input, stdio: 'pipe' })

check(`${DEPLOYMENT}: the overview names a failed sink, a query that skips a record, and a dead letter`, async () => {
  await api('POST', '/topics', { name: 'cancellations', partitions: 1 })
  const sql = `CREATE STREAM cancellations (flight STRING) WITH (kafka_topic='cancellations', value_format='JSON');
    SET 'ksql.errors.policy' = 'skip';
    CREATE STREAM refunds AS SELECT * FROM cancellations;`
  await context.request.post('/api/sql/script', { data: { sql }, failOnStatusCode: true })

  const sink = { 'connector.class': 'FileStreamSink', topics: 'cancellations', 'value.converter': 'JsonConverter', 'value.converter.schemas.enable': 'false' }
  const tolerant = {
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'cancellations-dlt',
    'errors.deadletterqueue.topic.replication.factor': '1',
    'errors.deadletterqueue.context.headers.enable': 'true',
  }
  await api('POST', '/connect/connectors', { name: 'ledger', config: { ...sink, file: `${FILES}/ledger.txt` } })
  await api('POST', '/connect/connectors', { name: 'rebooking', config: { ...sink, ...tolerant, file: `${FILES}/rebooking.txt` } })
  headwater('produce cancellations', '{"flight":"B6125"}\nbroken\n')

  await open('/')
  await see(health, 'Connector ledger has failed', 'Query REFUNDS has skipped 1 record', 'Topic cancellations-dlt has 1 waiting dead letter')
  await see(sidebar, 'Critical', 'Connectors 1 failed', 'Dead letters 1')
  await inspect(`${DEPLOYMENT}-overview`)
})

check(`${DEPLOYMENT}: the pipeline shows them, and each error leads to its record`, async () => {
  await open('/pipeline')
  await see(graph, 'Sink failed ledger', 'Query skipping REFUNDS', 'Dead letters cancellations-dlt 1 waiting from connector rebooking')
  await inspect(`${DEPLOYMENT}-pipeline`)

  for (const title of ['Connector ledger has failed', 'Query REFUNDS has skipped 1 record']) {
    await link(/^Overview/, sidebar).click()
    await link('Show the record', health.getByRole('listitem').filter({ hasText: title })).click()
    await see(panel, 'broken')
  }
})

check(`${DEPLOYMENT}: a group that is behind has its lag`, async () => {
  await api('POST', '/topics', { name: 'flights', partitions: 1 })
  headwater('produce flights', '{}\n'.repeat(17))
  headwater('consume flights --group billing -n 5')

  await open('/')
  await see(main, /Groups furthest behind.*billing/)
  await open('/groups')
  await link('billing', row('billing')).click()
  await see(main, '12 records left to read')
})

check(`${DEPLOYMENT}: the dead letter is sent back`, async () => {
  await open('/topics/cancellations-dlt/dead-letters')
  await click('Send 1 letter back…')
  await click('Send', dialog)
  await see(main, 'Sent earlier 1')

  await open('/topics/cancellations')
  await becomes(() => records.filter({ hasText: 'broken' }).count(), 2)
})

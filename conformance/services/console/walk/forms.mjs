// What all forms that write have in common, with the data of ../data.py.
import { deepStrictEqual, equal, ok } from 'node:assert'
import { readdirSync, readFileSync } from 'node:fs'
import { api, asks, becomes, button, check, choose, click, dialog, field, fresh, link, main, open, page, pick, press } from './browser.mjs'
import { records, see, sql } from './browser.mjs'

const SOURCES = new URL('../../../../web/src/', import.meta.url)
const text = text => ({ type: 'text', text })
const fill = values => async () => {
  for (const [label, value] of Object.entries(values)) await field(label).fill(value)
}
const typeName = name => () => dialog.getByRole('textbox').fill(name)
const menu = (name, item) => () => choose(name, item)

/** The requests with a body that change nothing. */
const READS = /\/(check|dead-letters|topic-stats|validate|ksql|[a-z]+-preview)(\?|$)|\/compatibility\/|validate_only(":|=)true|"sql":"SELECT/

async function prepare() {
  await api('POST', '/topics', { name: 'flights-dlq' })
  const headers = [{ name: '__connect.errors.topic', value: text('flights') }]
  await api('POST', '/topics/flights-dlq/records', { key: text('k'), value: text('v'), headers })
  await api('POST', '/topics', { name: 'accounts', partitions: 1, settings: { 'headwater.key.versions': 'true' } })
  await api('POST', '/topics/accounts/records', { key: text('ann'), value: text('v') })
  await api('PUT', '/saved', { name: 'Late', topic: 'flights', query: 'filter=late' })
  await api('PUT', '/access/quotas', { entity: { user: 'ann' }, values: { producer_byte_rate: 1024 } })
  const config = { 'connector.class': 'FileStreamSink', topics: 'flights-dlq', file: 'copy.txt', 'value.converter': 'StringConverter' }
  await api('POST', '/connect/connectors', { name: 'copy', config })
  await sql(`CREATE TABLE stock (id INT PRIMARY KEY, n INT) WITH (kafka_topic='stock', format='JSON', partitions=1);
    CREATE MATERIALIZED VIEW low AS SELECT id, n FROM stock WHERE n < 5;
    CREATE SINK mirror FROM low INTO 'sqlite:mirror.db';
    CREATE STREAM notes (n INT) WITH (kafka_topic='notes', value_format='JSON', partitions=1);
    CREATE STREAM copies AS SELECT * FROM notes;`)
}

/** A gap needs a database, so the page gets one as the worker reports it. */
async function showGap() {
  const connectors = await api('GET', '/connect/connectors?expand=status&expand=lag')
  connectors.copy.status.gaps = [{ id: '1', revision: 1, cause: 'A change was lost.', state: 'OPEN' }]
  await page.route(/expand=status/, route => route.fulfill({ json: connectors }))
  await click('Acknowledge…')
}

async function selectRecords() {
  await records.first().click()
  await records.nth(1).click({ modifiers: ['Shift'] })
  await click('Produce again…')
}

async function editSetting() {
  await field('retention.ms').fill('1000')
  await click('Review')
}

async function chooseFile() {
  await field('File').setInputFiles({ name: 'a.json', mimeType: 'application/json', buffer: Buffer.from('{"id":1}') })
  await field('Key field').fill('id')
}

async function pasteConnector() {
  await pick('JSON')
  await field('Settings').fill(JSON.stringify({ name: 'other', 'connector.class': 'FileStreamSink', topics: 'flights', file: 'o' }))
}

async function describeSink() {
  await field('View or table').selectOption({ index: 1 })
  await fill({ Name: 's', 'Database URL': 'sqlite:s.db' })()
}

const typeShownName = async () => typeName(await dialog.locator('label code').innerText())()

/** Its source file, its address, what opens it, what completes it, and whether that is text which is worth keeping. */
const FORMS = [
  ['CreateTopic', '/topics', () => click('Create topic'), fill({ Name: 'new' }), true],
  ['TopicAction', '/topics/flights', menu('More actions', 'Add partitions'), fill({ 'Partitions afterwards': '9' }), true],
  ['TopicAction', '/topics/flights', menu('More actions', 'Empty the topic'), typeName('flights')],
  ['TopicAction', '/topics/flights', menu('More actions', 'Delete the topic'), typeName('flights')],
  ['produce/Produce', '/topics/flights-dlq?produce=new', undefined, fill({ Value: 'v', Key: 'k' }), true],
  ['ImportFile', '/topics/flights-dlq?produce=file', undefined, chooseFile, true],
  ['Selection', '/topics/flights', selectRecords, fill({ 'To topic': 'flights-dlq' }), true],
  ['EraseKey', '/topics/accounts?record=0:0', () => click('Erase this key…'), typeName('accounts')],
  ['SearchMenu', '/topics/flights', menu('Share or download', 'Save this search'), fill({ Name: 'All' }), true],
  ['SearchMenu', '/topics/flights?filter=late', menu('Share or download', 'Delete this saved search')],
  ['Reassign', '/topics/flights-dlq/partitions?reassign=true'],
  ['settings/Settings', '/topics/flights/settings?show=all', editSetting],
  ['dead-letters/+page', '/topics/flights-dlq/dead-letters', () => click('Send 1 letter back…'), fill({ 'Records a second': '5' })],
  ['ResetOffsets', '/groups/reports?reset=true', () => pick('Shift'), fill({ 'Shift by': '-5' }), true],
  ['Group', '/groups/reports', menu('More actions', 'Delete the group'), typeName('reports')],
  ['Register', '/schemas?register=true', undefined, fill({ Schema: '"int"', Subject: 'new-value' }), true],
  ['Compatibility', '/schemas/flights-value', menu('More actions', 'Change compatibility'), () => pick(/^NONE/)],
  ['Subject', '/schemas/flights-value', menu('More actions', 'Delete the subject'), typeName('flights-value')],
  ['transactions/+page', '/transactions', () => click('Abort', page.getByRole('row', { name: /checkout/ })), typeName('checkout')],
  ['UserForm', '/access?edit=user', undefined, fill({ Name: 'ann', Password: 'secret' }), true],
  ['AclForm', '/access?edit=acl', undefined, fill({ User: 'ann', Topic: 'flights' }), true],
  ['QuotaForm', '/access?edit=quota', undefined, fill({ Produce: '1' }), true],
  ['access/+page', '/access', menu('Actions for user ann', 'Remove')],
  ['ConnectorForm', '/connectors?create=true', undefined, pasteConnector, true],
  ['Connector', '/connectors/copy', menu('More actions', 'Delete the connector'), typeName('copy')],
  ['Gap', '/connectors/copy', showGap],
  ['running/+page', '/queries/running', menu(/^Actions for .*copies/i, 'Terminate'), typeShownName],
  ['CreateSource', '/views?action=create-source', undefined, fill({ Name: 's', 'Database URL': 'none://db', User: 'u', 'Table 1': 't' }), true],
  ['DefineView', '/views?action=create-view', undefined, fill({ Query: 'SELECT 1', Name: 'v' }), true],
  ['CreateSink', '/views?action=create-sink', undefined, describeSink, true],
  ['AlterManaged', '/views', menu(/^Actions for sink/, 'Change the URL'), fill({ 'Database URL': 'sqlite:other.db' }), true],
  ['Forms', '/views', menu(/^Actions for sink/, 'Repair')],
  ['Drop', '/views', menu(/^Actions for sink/, 'Drop'), typeShownName],
]

/** Returns once the browser has reported all requests that the page has made so far. */
const settle = () => page.evaluate(() => fetch('/api/session').then(() => {}))

/** A double click whose second click comes after `between`, however long that takes. */
async function doubleClick(target, between) {
  await target.click()
  await between()
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  await settle()
}

async function tryForm(writes, [, address, show, complete, hasText]) {
  const send = dialog.locator('.button.primary, .button.danger')
  const isReady = () => becomes(() => send.isEnabled(), true)
  writes.length = 0
  await open(address)
  await show?.()
  await complete?.()
  // A single node has no other replicas to offer.
  const canWrite = !address.includes('reassign')
  if (canWrite) await isReady()

  for (const input of await dialog.locator('input:enabled:visible:not([type=file])').all()) await input.press('Enter')
  await settle()
  deepStrictEqual(writes, [], 'Enter writes')

  if (canWrite) {
    const isRefused = () => see(page.getByRole('alert'), 'Refused by the test')
    const staysOpen = !address.endsWith('dead-letters')
    await doubleClick(send, () => isRefused().then(staysOpen ? isReady : undefined))
    if (staysOpen) await isReady()
    equal(writes.length, 1, `a double click makes the writes ${writes}`)
    if (!staysOpen) return
  }

  if (hasText) {
    for (const drop of [() => press('Escape'), () => press('Escape'), () => click('Cancel', dialog)]) await asks(drop, false)
    ok(await dialog.isVisible(), 'closes although the text was to be kept')
  }
  await (hasText ? asks(() => press('Escape'), true) : press('Escape'))
  await dialog.waitFor({ state: 'detached' })
}

check('every form ignores Enter, writes once for a double click, and asks before Escape drops its text', async () => {
  const files = readdirSync(SOURCES, { recursive: true }).filter(name => name.endsWith('.svelte') && !name.endsWith('StatementSheet.svelte'))
  const forms = files.filter(name => /<(Confirm|StatementSheet)\b|<Sheet\b[^]*onsubmit/.test(readFileSync(new URL(name, SOURCES), 'utf8')))
  deepStrictEqual(forms.filter(name => !FORMS.some(([file]) => name.endsWith(`/${file}.svelte`))), [], 'these forms are not tried')
  await prepare()

  // A refusal keeps the data for the next form, and leaves the button ready for the second click.
  const writes = []
  await page.route('**/api/**', route => {
    const request = route.request()
    if (request.method() === 'GET' || READS.test(request.url()) || READS.test(request.postData())) return route.fallback()
    writes.push(`${request.method()} ${request.url()}`)
    return route.fulfill({ status: 409, json: { kind: 'conflict', message: 'Refused by the test' } })
  })

  const failures = []
  for (const form of FORMS.filter(([file]) => new RegExp(process.env.FORM ?? '').test(file)))
    await tryForm(writes, form).catch(error => failures.push(`${form[0]}: ${error.message.slice(0, 150)}`))
  ok(!failures.length, failures.join('; '))
})

check('Produce writes one record for a double click, none for Enter, and asks only for text that was not sent', async () => {
  const topic = fresh('once')
  await api('POST', '/topics', { name: topic, partitions: 1 })
  await open(`/topics/${topic}`)
  await button('Produce').click()
  await field('Key').fill('k')
  await press('Enter')
  await field('Value').fill('v')
  await asks(() => press('Escape'), false)
  await asks(() => page.evaluate(() => history.back()), false)

  const send = button('Produce', dialog)
  await doubleClick(send, () => see(dialog, 'at offset 0').then(() => becomes(() => send.isEnabled(), true)))
  await field('Value').fill('w')
  await becomes(() => send.isEnabled(), true)
  await press('Control+Enter')
  await see(dialog, 'at offset 1')
  equal((await api('GET', `/topics/${topic}/records/0/1`)).value.text, 'w')
  await press('Escape')
  await dialog.waitFor({ state: 'detached' })
})

check('a double click on Review saves nothing, and unsaved settings are not left without a question', async () => {
  await open('/topics/flights/settings?show=all')
  await field('retention.ms').fill('3 days')
  await press('Tab')
  await doubleClick(button('Review'), () => becomes(() => button('Save').isEnabled(), true))
  await see(dialog, '+ retention.ms = 259200000')
  await click('Cancel')

  const tab = link('Partitions', page.getByRole('navigation', { name: 'Sections' }))
  await asks(() => tab.click(), false)
  await see(main, '1 unsaved change')
  await asks(() => tab.click(), true)
  await see(main, 'All replicas are in sync', 'kept 14 days')
})

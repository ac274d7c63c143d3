// The connectors pages, with file connectors in the directory FILES.
import { equal, ok } from 'node:assert'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { api, becomes, check, choose, click, confirm, context, dialog, field, inspect, link, main, open, page } from './browser.mjs'
import { button, isWhole, pick, row, see } from './browser.mjs'

const { FILES } = process.env
const SECRET = 'swordfish'
const state = page.locator('h2.lead').first()

check('a connector is created from its form, which is checked against the file system', async () => {
  await open('/connectors')
  await see(main, 'No connectors yet')
  await click('Create connector')
  await field('Name').fill('people')
  await inspect('connector-classes')
  await click(/^Directory/)
  await field('topic').fill('people')
  await field('tasks.max').fill('many')
  await see(dialog, 'Not a number of type INT')
  await field('tasks.max').fill('')
  await field('directory').fill('in')
  await click('Create', dialog)
  await see(dialog, 'Cannot list in', '1 problem')
  await inspect('connector-form')
  mkdirSync(`${FILES}/in`)
  writeFileSync(`${FILES}/in/a.csv`, 'id;name\n1;Ann\n2\n3;Bob\n')
  await click('Check')
  await see(dialog, 'The settings work')
  await click('Create', dialog)
  await see(main, 'Failed', 'a.csv line 3: the row has 1 cells')
  await inspect('connector-failed')
  await page.setViewportSize({ width: 420, height: 800 })
  ok(await isWhole(button('More actions')), 'the menu is cut off')
  writeFileSync(`${FILES}/in/a.csv`, 'id;name\n1;Ann\n2;Eve\n3;Bob\n')
  await click('Restart failed tasks')
  await see(state, 'Running')
})

check('Check refuses a taken name and a missing directory, and another class starts without settings', async () => {
  await open('/connectors?create=true')
  await pick('JSON')
  const former = { name: 'people', 'connector.class': 'JdbcSink', 'connection.password': SECRET }
  await field('Settings').fill(JSON.stringify(former))
  await pick('Form')
  await click('Change the class')
  await click(/A line for each record/)
  await field('topics').fill('people')
  await field('file').fill('absent/out.txt')
  await see(dialog, 'For plain JSON')
  await field('value.converter').selectOption('org.apache.kafka.connect.json.JsonConverter')
  await field('value.converter.schemas.enable').selectOption('false')
  await click('Check')
  await see(dialog, 'its directory does not exist', 'A connector with this name exists already', '2 problems')
  await pick('JSON')
  await see(dialog, 'absent/out.txt')
  ok(!(await dialog.innerText()).includes('connection.password'), 'keeps the password of the former class')
})

check('pasted JSON creates a sink whose password is never shown, and an edit keeps it', async () => {
  const config = {
    'connector.class': 'FileStreamSink',
    topics: 'people',
    file: 'out.txt',
    'consumer.override.ssl.key.password': SECRET,
  }
  await open('/connectors?create=true')
  await pick('JSON')
  await field('Settings').fill(JSON.stringify({ name: 'copy', config }))
  await pick('Form')
  await becomes(() => field('file').inputValue(), 'out.txt')
  await pick('JSON')
  await see(dialog, '[hidden]')
  await click('Create', dialog)
  await see(main, 'Running', '0 records left to write', '[hidden]')
  await becomes(() => readFileSync(`${FILES}/out.txt`, 'utf8').includes('Struct{id=3,name=Bob}'), true)
  await inspect('connector')
  await click('Edit')
  await field('file').fill('other.txt')
  await click('Save')
  await dialog.waitFor({ state: 'detached' })
  await see(main, 'other.txt')
  ok(!(await page.content()).includes(SECRET))
  ok(!JSON.stringify(await api('GET', '/connect/connectors/copy/config?redact=false')).includes(SECRET))
  const stored = await (await context.request.get('/connect/connectors/copy/config')).json()
  equal(stored['consumer.override.ssl.key.password'], SECRET)
})

check('a paused sink shows its lag, resumes, and is deleted', async () => {
  await open('/connectors/copy')
  await click('Pause')
  await see(main, /Task 0 Paused/)
  writeFileSync(`${FILES}/in/b.csv`, 'id;name\n4;Joe\n5;Kim\n')
  await open('/connectors')
  // The lag counts offsets: two records and the marker of the source's transaction.
  await see(row('copy'), /Paused 0 of 1 3/)
  await see(row('people'), 'Running')
  await inspect('connectors')
  await link('copy').click()
  await click('Resume')
  await see(main, '0 records left to write')
  await choose('More actions', 'Delete the connector')
  await confirm('copy', 'Delete the connector')
  await see(main, '1 connector')
})

check('a snapshot shows its progress, and an outage its cause', async () => {
  // Both pass too quickly on a real database, so the page gets a task's status as the worker reports it.
  const running = { state: 'RUNNING', worker_id: 'w:1' }
  const progress = { description: 'snapshot of public.orders', done: 250, total: 1000 }
  const tasks = [
    { ...running, id: 0, progress, gauges: { retained_bytes: 2 * 2 ** 20 } },
    { ...running, id: 1, retrying: 'Connection refused' },
  ]
  const json = { people: { status: { name: 'people', type: 'source', connector: running, tasks }, lag: null } }
  await page.route(/expand=status/, route => route.fulfill({ json }))
  await open('/connectors/people')
  await see(main, 'snapshot of public.orders: 250 of about 1', /retained bytes 2(\.0+)? MiB/, 'Retrying', 'Connection refused')
  await inspect('connector-snapshot')
  await page.unrouteAll()
})

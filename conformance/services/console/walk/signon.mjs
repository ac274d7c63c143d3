// Single sign-on and the audit page, on a node of `start --secure` with the topics `orders` and `salaries`; see ../providers.py.
import { deepStrictEqual, equal, ok } from 'node:assert'
import { api, becomes, check, click, eventually, field, inspect, link, open, pick, see } from './browser.mjs'
import { context, main, MARKUP, page } from './browser.mjs'

const { ADMIN_PASSWORD, BASE_PATH = '', CONSOLE_URL, ISSUER, PROVIDER } = process.env
const isMock = PROVIDER === 'mock'
const withMock = isMock ? check : () => {}
// A token is refreshed at half of its lifetime. The other half must outlast a stall of a busy machine.
const TOKEN_SECONDS = isMock ? 24 : 30
const control = data => isMock && context.request.put(`${ISSUER}/control`, { data })
const status = async path => (await context.request.get(`/api${path}`)).status()
const step = async (url, options) => (await context.request.fetch(url, { maxRedirects: 0, ...options })).headers().location

async function signOn(user, address = '/') {
  await context.clearCookies()
  await open(BASE_PATH + address)
  await link('Continue with single sign-on').click()
  await page.locator('[name=username]').fill(user)
  await page.locator('[name=password]').fill(user)
  await click('Sign In')
  await page.waitForURL(CONSOLE_URL + BASE_PATH + address)
}

/** The URL to which the mock provider sends this browser back. */
async function callbackOf(username, returnPage = '/') {
  await context.clearCookies()
  return step(await step(`/api/session/oidc?page=${encodeURIComponent(returnPage)}`), { method: 'POST', form: { username } })
}

async function refuses(callback, reason) {
  await step(callback)
  const { user, sign_on_failure } = await api('GET', '/session')
  ok(user === null && sign_on_failure?.includes(reason), `${reason}: ${user}, ${sign_on_failure}`)
}

check('a password still signs in, and an administrator grants access to groups', async () => {
  await open(`${BASE_PATH}/topics`)
  await link('Continue with single sign-on').waitFor()
  await inspect('sign-on')
  await click('Use a password or a token')
  await field('User').fill('admin')
  await field('Password').fill(ADMIN_PASSWORD)
  await inspect('sign-on-password')
  await click('Sign in')
  await see(main, 'orders')
  const acl = (principal, permission, resource_name) => ({
    ...{ principal, permission, resource_name },
    ...{ resource_type: 'TOPIC', pattern_type: 'LITERAL', operation: 'ALL', host: '*' },
  })
  await api('POST', '/access/acls', [
    acl('Group:/ops', 'ALLOW', '*'),
    acl('Group:/interns', 'DENY', 'salaries'),
    acl('User:ann', 'ALLOW', '__headwater_audit'),
    acl('User:markup', 'DENY', MARKUP),
  ])
})

check('sign-on returns to the requested page, and a DENY on one group overrides the ALLOW of another', async () => {
  await signOn('bob', '/access?q=a')
  await see(page.getByRole('region', { name: 'Your principals' }), 'User:bob', 'Group:/interns', 'Group:/ops')
  await inspect('principals')
  deepStrictEqual(await Promise.all(['orders', 'salaries'].map(name => status(`/topics/${name}`))), [200, 403])
  const cookies = await context.cookies(CONSOLE_URL)
  ok(cookies.length && cookies.every(({ httpOnly, secure, value }) => httpOnly && secure && !value.includes('.')))
  await link('Audit log').click()
  await see(main, 'User:bob needs DESCRIBE on topic __headwater_audit')
})

check("the provider's admin is not the cluster's", async () => {
  await signOn('admin')
  await see(page.getByRole('alert'), 'the broker refused the token')
  await inspect('sign-on-refused')
  equal(await status('/topics'), 401)
})

withMock('unusable tokens are refused with the reason', async () => {
  for (const [change, reason] of [
    [{ wrongKey: true }, 'signature'],
    [{ idClaims: { nonce: 'other' } }, 'nonce'],
    [{ idClaims: { aud: 'other' } }, 'audience is another client'],
    [{ idClaims: { aud: ['headwater', 'other'], azp: 'other' } }, 'issued to another client'],
    [{ idClaims: { iss: 'other' } }, 'another issuer'],
    [{ idClaims: { exp: 1 } }, 'expired'],
    [{ accessClaims: { aud: 'account' } }, 'the audience "account"'],
    [{ accessClaims: { groups: [1] } }, 'the broker refused'],
    [{ accessClaims: { groups: null } }, 'the broker refused'],
    [{ opaque: true }, 'oidc.token=id'],
  ]) {
    await control(change)
    await refuses(await callbackOf('ann'), reason)
  }
  await control({})
  await refuses(await callbackOf(''), 'access_denied')
})

withMock('a response of the provider works once, in its own browser, and leads only to the console', async () => {
  const ofAnotherBrowser = await callbackOf('bob')
  const callback = await callbackOf('ann', '@elsewhere.invalid')
  await refuses(ofAnotherBrowser, 'another browser')
  equal(await step(callback), `${CONSOLE_URL}${BASE_PATH}/`)
  equal((await api('GET', '/session')).user, 'ann')
  await api('DELETE', '/session')
  await refuses(callback, 'has expired')
})

check('the audit page shows changes, denials and sign-ins', async () => {
  await signOn('ann', '/audit')
  const events = page.getByRole('list', { name: 'Events' })
  await see(events, 'ALLOW Group:/ops to ALL', MARKUP, 'DESCRIBE TOPIC salaries', 'single sign-on, Group:/interns', 'reserved.users')
  await inspect('audit')
  await pick('Changes')
  await field('Search users, actions and resources').fill('salaries CreateAcls')
  await becomes(() => events.getByRole('listitem').count(), 1)
  await events.getByRole('link').click()
  await see(page.getByRole('complementary', { name: 'Record' }), 'DENY Group:/interns')
  const all = await (await context.request.get('/api/topics/__headwater_audit/download?format=jsonl')).text()
  ok(all.includes('SignIn') && ![ADMIN_PASSWORD, 's3cret', 'eyJ'].some(secret => all.includes(secret)))
})

check('a live tail and a query outlive the token with which they began', async () => {
  await control({ seconds: TOKEN_SECONDS })
  await signOn('ann', '/topics')
  await page.evaluate(async () => {
    const script = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"sql": "PRINT orders FROM BEGINNING;"}' }
    const responses = await Promise.all([fetch('/api/topics/orders/tail'), fetch('/api/sql/script', script)])
    window.streams = responses.map(({ body }) => {
      const stream = { text: '', hasEnded: false }
      const sink = new WritableStream({ write: text => void (stream.text += text) })
      const end = () => (stream.hasEnded = true)
      body.pipeThrough(new TextDecoderStream()).pipeTo(sink).then(end, end)
      return stream
    })
  })
  await page.waitForTimeout((TOKEN_SECONDS + 2) * 1000)
  await api('POST', '/topics/orders/records', { key: { type: 'null' }, value: { type: 'text', text: 'after the expiry' } })
  await eventually(async () => {
    for (const { text } of await page.evaluate('window.streams')) ok(text.includes('after the expiry'), text.slice(-300))
  })
})

withMock('a refresh brings new groups, and a refused one ends the session and its streams', async () => {
  equal(await status('/topics/salaries'), 200)
  await control({ seconds: TOKEN_SECONDS, accessClaims: { groups: ['/ops', '/interns'] } })
  await becomes(() => status('/topics/salaries'), 403)
  await control({ revoked: true })
  await becomes(() => page.evaluate('window.streams.map(stream => stream.hasEnded)'), [true, true])
  equal(await status('/topics'), 401)
  const { refreshes, reuses } = await (await context.request.get(`${ISSUER}/counts`)).json()
  ok(refreshes >= 3 && reuses === 0, `${refreshes} refreshes, ${reuses} with a used token`)
})

// A node of `start --secure` with the topics `orders` and `salaries`, and a read-only console.
import { equal } from 'node:assert'
import { api, button, check, choose, click, confirm, eventually, field, inspect, link, open, pick, row, see } from './browser.mjs'
import { asks, becomes, dialog, main, offered, page, records } from './browser.mjs'

const alice = page.getByRole('region', { name: 'User:alice' })

async function signIn(user, password) {
  await field('User').fill(user)
  await field('Password').fill(password)
  await click('Sign in')
}

async function signOut() {
  await page.getByRole('navigation', { name: 'Main' }).getByRole('button').first().click()
  await page.getByRole('menuitem', { name: /^Sign out/ }).click()
}

async function switchTo(user, password) {
  await signOut()
  await signIn(user, password)
  await link('Overview').waitFor()
}

check('sign-in refuses a wrong password and then opens the requested page', async () => {
  await open('/topics/orders')
  await signIn('admin', 'wrong')
  await page.getByRole('alert').waitFor()
  await inspect('sign-in')
  await signIn('admin', process.env.ADMIN_PASSWORD)
  await see(main, 'Waiting for the first record')
  await api('POST', '/topics/orders/records', { key: { type: 'null' }, value: { type: 'text', text: 'first order' } })
})

check('an administrator creates a user, grants access and checks it', async () => {
  await open('/access')
  await choose('More actions', 'Create a user')
  await field('Name').fill('alice')
  await field('Password').fill('alice-secret')
  await click('Save')
  await choose('Actions for alice', 'Grant access')
  await field('Topic').fill('ord*')
  await field('Group').fill('billing')
  await inspect('grant')
  await click('Create 2 ACLs')
  await see(alice, 'may read topics that start with ord', 'may read group billing')
  await click('Grant access')
  await field('User').fill('alice')
  await pick('Custom')
  await field('Permission').selectOption('deny')
  await field('DELETE').check()
  await field('Resource').fill('*')
  await click('Create 1 ACL')
  await see(alice, 'may not delete any topic')
  await field('User to check').fill('alice')
  await field('Resource to check').fill('salaries')
  await see(main, 'Not by its ACLs.', 'does not report super.users')
  await field('Resource to check').fill('orders')
  await see(main, 'Yes.', 'The ACL: User:alice may read topics that start with ord')
  await inspect('access')
})

check('the check knows hosts and the users of the nodes', async () => {
  const acl = { principal: 'User:bob', operation: 'READ', resource_type: 'TOPIC', resource_name: 'salaries', pattern_type: 'LITERAL' }
  const acls = [{ ...acl, host: '10.0.0.7', permission: 'ALLOW' }, { ...acl, resource_name: 'orders', host: '*', permission: 'ALLOW' },
    { ...acl, resource_name: 'orders', host: '0:0:0:0:0:0:0:1', permission: 'DENY' }]
  await api('POST', '/access/acls', acls)
  for (const [who, name, host, answer] of [
    ['bob', 'salaries', '', 'That depends on the address. ACLs allow it only from 10.0.0.7'],
    ['bob', 'salaries', '10.0.0.7', 'Yes.'],
    ['bob', 'orders', '', 'ACLs deny it from 0:0:0:0:0:0:0:1'],
    ['bob', 'orders', '::1', 'An ACL denies it'],
    ['headwater-services', 'salaries', '', 'Yes. User:headwater-services is a super user'],
  ]) {
    await open(`/access?${new URLSearchParams({ who, name, host })}`)
    await see(main, answer)
  }
  for (const one of acls) await api('DELETE', `/access/acls?${new URLSearchParams(one)}`)
})

check('users and ACLs that cannot work are refused', async () => {
  await open('/access?edit=user')
  await field('Password').fill('secret')
  for (const [name, refusal] of [['jörg', 'only ASCII'], ['a:b', 'cannot sign in']]) {
    await field('Name').fill(name)
    await click('Save')
    await see(dialog, refusal)
  }

  await open('/access?edit=acl')
  await field('User').fill('alice')
  for (const [topic, host, refusal] of [['*-dlq', '', 'Only * alone'], ['a,b', '', 'one for each name'], ['t', 'app.local', 'not host names']]) {
    await field('Topic').fill(topic)
    await field('From host').fill(host)
    await click('Create 1 ACL')
    await see(dialog, refusal)
  }

  const acl = { principal: 'User:a:b', host: '*', permission: 'ALLOW', operation: 'READ', resource_type: 'GROUP', resource_name: 'g', pattern_type: 'LITERAL' }
  await api('POST', '/access/acls', [acl])
  await open('/access')
  await choose('Actions for a:b', 'Grant access')
  await field('Topic').fill('t')
  await see(dialog, 'User:a:b may read topic t')
  await asks(() => click('Cancel'), true)
  await api('DELETE', `/access/acls?${new URLSearchParams(acl)}`)
})

check('a user acts with their own rights, and a forbidden action names the missing ACL', async () => {
  await switchTo('alice', 'alice-secret')
  await open('/')
  await see(main, 'The history of the whole cluster needs DESCRIBE', 'No group that you may describe is behind')
  equal(await main.getByRole('alert').count(), 0)
  await open('/topics')
  await row('orders').waitFor()
  equal(await row('salaries').count(), 0)
  await link('orders').click()
  await see(records, 'first order')
  await button('Produce').and(page.locator('[aria-haspopup]')).click()
  await see(main, 'User:alice needs WRITE on topic orders')
  await inspect('forbidden')
  await open('/topics/salaries')
  await see(main, 'TOPIC_AUTHORIZATION_FAILED')
  await inspect('forbidden-topic')

  // The user's rights come with the cluster. Here they arrive after everything else that the form needs.
  await page.route('**/api/cluster', route => see(main, 'No sources, views or sinks yet').then(() => route.continue()), { times: 1 })
  await open('/views?action=create-source')
  await see(dialog, 'User:alice needs ALTER on the cluster')
  await click('Close', dialog)
  await see(main, 'No sources, views or sinks yet')
})

check("another user's saved search is not in the sidebar, and cannot be deleted", async () => {
  await api('PUT', '/saved', { name: 'Of alice', topic: 'orders', query: 'filter=first' })
  await switchTo('admin', process.env.ADMIN_PASSWORD)
  await api('PUT', '/saved', { name: 'Of admin', topic: 'orders', query: 'filter=order' })
  await open('/topics/orders?filter=order')
  await link('Of admin').waitFor()
  equal(await link('Of alice').count(), 0)

  await switchTo('alice', 'alice-secret')
  await open('/topics/orders?filter=order')
  await link('Of alice').waitFor()
  await becomes(() => offered('Share or download'), ['Copy the link', 'Download', 'Save this search'])
})

check('a new password ends the former one, and admin gets no second password', async () => {
  await switchTo('admin', process.env.ADMIN_PASSWORD)
  await open('/access')
  await see(page.getByRole('region', { name: 'User:admin' }), "in the nodes' configuration")
  await choose('More actions', 'Create a user')
  await field('Name').fill('admin')
  await field('Password').fill('second')
  await click('Save')
  await see(dialog, 'would stay valid')
  await field('Name').fill('alice')
  await field('Mechanism').selectOption('SCRAM-SHA-512')
  await click('Save')
  await see(alice, /alice SCRAM-SHA-512/)

  await signOut()
  await signIn('alice', 'alice-secret')
  await page.getByRole('alert').waitFor()
  await signIn('alice', 'second')
  await link('Overview').waitFor()
})

check('an administrator removes an ACL and the user', async () => {
  await switchTo('admin', process.env.ADMIN_PASSWORD)
  await open('/access')
  await click('Remove: may read group billing')
  await click('Remove', dialog)
  await see(main, '2 ACLs')
  await choose('Actions for alice', 'Delete the user')
  await confirm('alice', 'Remove')
  await see(alice, 'no SCRAM password')
})

check('a read-only console shows its actions and says why they are off', async () => {
  await open(`${process.env.READ_ONLY_URL}/topics/orders/settings`)
  await see(main, 'retention.ms', 'This console is read-only')
  equal(await field('retention.ms').count(), 0)
  await click('More actions')
  await eventually(async () =>
    equal(await page.getByRole('menuitem', { name: 'Delete the topic' }).getAttribute('aria-disabled'), 'true'),
  )
  await inspect('read-only')
  await open(`${process.env.READ_ONLY_URL}/schemas`)
  await see(main, 'No Schema Registry')
})

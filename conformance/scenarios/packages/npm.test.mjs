// Runs in a project that has only the two npm packages.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'

import { startBroker } from 'headwater'

test('a broker has fresh topics, a registry and faults', async (t) => {
  const broker = await startBroker({ faults: ['produce:1x:POLICY_VIOLATION'] })
  t.after(broker.stop)
  const topic = await broker.createTopic()
  await assert.rejects(broker.run(['produce', topic], 'refused'), /policy/i)
  await broker.run(['produce', topic], 'tea')
  assert.equal(await broker.run(['consume', topic]), 'tea\n')
  assert.deepEqual(await broker.injectedFaults(), { 'produce:1x:POLICY_VIOLATION': 1 })
  assert.deepEqual(await (await fetch(`${broker.schemaRegistryUrl}/subjects`)).json(), [])
})

test('a failed start names its cause', () => assert.rejects(startBroker({ settings: { 'num.partitions': 'many' } }), /num.partitions/))

test('the command passes on exit codes and signals', async () => {
  const command = 'node_modules/.bin/headwater'
  assert.equal(spawnSync(command, ['run', '--', 'sh', '-c', 'exit 7']).status, 7)
  const node = spawn(command, ['start', '--ephemeral', '--with-parent', '--quiet', '--listen', '127.0.0.1:0', '--port-file', '-'])
  await once(node.stdout, 'data')
  node.kill()
  assert.deepEqual(await once(node, 'exit'), [0, null])
})

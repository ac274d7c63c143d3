<script lang="ts">
  import { api } from '$lib/api/routes'
  import type { User } from '$lib/api/types'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import { copy } from '$lib/ui/toasts.svelte'

  let { user, users, onclose }: { user: string; users: User[]; onclose: (done?: string) => Promise<void> } = $props()

  let name = $derived(user)
  let password = $state('')
  const existing = $derived(users.find(other => other.name === name.trim())?.mechanisms)
  const sole = $derived(existing?.length === 1 ? existing[0] : '')
  let mechanism = $derived(sole)

  function generate() {
    password = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(18))))
      .replaceAll('+', '-')
      .replaceAll('/', '_')
    copy(password, 'the password')
  }

  async function save() {
    await api.setPassword({ name: name.trim(), password, mechanism: mechanism || undefined })
    await onclose(`Set the password of ${name}`)
  }
</script>

<Sheet title={user ? `Set the password of ${user}` : 'Create a user'} submit="Save" onsubmit={save} onclose={() => onclose()}>
  {#if !user}<Field label="Name" hint="If the user exists, the password is replaced.">
      <input bind:value={name} required spellcheck="false" autocomplete="off" data-autofocus />
    </Field>{/if}
  <Field label="Password" hint="The cluster stores only a hash, so it cannot be shown again.">
    <input type="password" bind:value={password} required autocomplete="new-password" data-autofocus />
  </Field>
  <div><button type="button" class="button" onclick={generate}>Generate and copy</button></div>
  <Field label="Mechanism" hint={existing && 'The former password ends for every mechanism.'}>
    <select bind:value={mechanism}>
      <option value="">Both</option><option>SCRAM-SHA-256</option><option>SCRAM-SHA-512</option>
    </select>
  </Field>
</Sheet>

<script lang="ts">
  import Field from '$lib/ui/Field.svelte'
  import { isFile, separateCredentials, type Database } from '../statements'

  let { database = $bindable(), kind }: { database: Database; kind: 'source' | 'sink' } = $props()

  const schemes = $derived(kind === 'sink' ? 'postgresql://, mysql:// or sqlite:FILE' : 'postgresql:// or mysql://')

  function separate() {
    if (!isFile(database.address)) database = separateCredentials(database)
  }
</script>

<Field label="Database URL" hint="It begins with {schemes}, and can have parameters for TLS.">
  <input
    class="mono"
    bind:value={database.address}
    onchange={separate}
    placeholder="postgresql://HOST:5432/DATABASE"
    autocomplete="off"
    spellcheck="false"
    required
  />
</Field>
{#if !isFile(database.address)}
  <div class="pair">
    <Field label="User"><input class="mono" bind:value={database.user} autocomplete="off" spellcheck="false" required /></Field>
    <Field label="Password" hint={'Or a variable, such as ${file:PATH:KEY}.'}>
      <input type="password" bind:value={database.password} autocomplete="new-password" />
    </Field>
  </div>
{/if}

<script lang="ts">
  import Field from '$lib/ui/Field.svelte'

  let { name = $bindable() }: { name: string } = $props()
</script>

<Field label="Name" hint="Letters, digits and _. SQL keeps it in upper case.">
  <input class="mono" bind:value={name} autocomplete="off" spellcheck="false" required data-autofocus />
</Field>

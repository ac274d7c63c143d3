import js from '@eslint/js'
import svelte from 'eslint-plugin-svelte'
import globals from 'globals'
import ts from 'typescript-eslint'

export default ts.config(
  { ignores: ['.svelte-kit', 'build', 'src/lib/api/platform.ts', 'src/lib/api/subjects.ts', 'src/lib/api/types.ts'] },
  js.configs.recommended,
  ts.configs.recommended,
  svelte.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    rules: {
      // TypeScript reports unknown names, and knows the type parameters of components.
      'no-undef': 'off',
      // Addresses come from `lib/address.ts` or begin with `base`.
      'svelte/no-navigation-without-resolve': 'off',
      'no-restricted-syntax': [
        'error',
        {
          selector:
            "SvelteAttribute[key.name='href'] > SvelteLiteral:first-child[value=/^\\x2f/], CallExpression[callee.name='goto'] > Literal",
          message: 'Begin the address with `base` of $app/paths.',
        },
      ],
      // Collections here are replaced, not changed in place.
      'svelte/prefer-svelte-reactivity': 'off',
      // Users' text must never become markup.
      'svelte/no-at-html-tags': 'error',
      'no-restricted-properties': ['error', { property: 'innerHTML' }, { property: 'insertAdjacentHTML' }],
    },
  },
)

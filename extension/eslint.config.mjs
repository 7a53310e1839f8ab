// Paths are relative to the repository's root, where `jlpm lint` runs, since the Python package has scripts too.
import js from '@eslint/js';
import { defineConfig } from 'eslint/config';
import globals from 'globals';
import tseslint from 'typescript-eslint';

export default defineConfig(
  { ignores: ['**/*.min.js'] },
  js.configs.recommended,
  { files: ['**/*.js'], languageOptions: { globals: { ...globals.browser, ...globals.worker } } },
  { files: ['**/*.{cjs,mjs}'], languageOptions: { globals: globals.node } },
  {
    // It is joined with dagre and its caller into one script.
    files: ['zkp_nb/views/static/layout.js'],
    languageOptions: { globals: { dagre: 'readonly' } },
    rules: { 'no-unused-vars': ['error', { varsIgnorePattern: '^layout$' }] }
  },
  {
    files: ['**/*.ts'],
    extends: [tseslint.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { projectService: true } },
    // Lumino's signals take the method and what it belongs to, side by side.
    rules: { '@typescript-eslint/unbound-method': 'off' }
  }
);

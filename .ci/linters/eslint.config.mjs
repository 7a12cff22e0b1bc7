import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { files: ['Seed/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['Seed/**'], languageOptions: { globals: globals.node } },
];

// For the scripts of the web pages. tools/lint installs the two modules.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [js.configs.recommended, { files: ["**/*.js"], languageOptions: { globals: globals.browser } }];

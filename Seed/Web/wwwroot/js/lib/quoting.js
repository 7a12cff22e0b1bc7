/**
 * Returns the text as a single argument for sh, bash, zsh and fish. ShellQuotingScriptTests compares this function with its C# counterpart.
 * @param {string} text
 */
export function quoteIfNeeded(text) {
  return /^(?![=%])[\p{L}\p{Nd}/._+:@%,=-]+$/u.test(text) ? text : `'${text.replace(/'|\\(?=['\\]|$)/g, "'\\$&'")}'`;
}

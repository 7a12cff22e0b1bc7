// Matches name patterns and selector terms. This module does not use the DOM.

/** @typedef {{ name: string, labels?: Record<string, unknown> }} Target A node or check. */

/**
 * Matches the `*` and `?` wildcards like NamePattern on the seed. Avoids regular expressions, which could backtrack exponentially.
 * @param {string} pattern
 * @param {string} text
 */
export function matchesPattern(pattern, text) {
  let patternIndex = 0;
  let textIndex = 0;
  let starIndex = -1;
  let restartIndex = 0;
  while (textIndex < text.length) {
    if (pattern[patternIndex] === '*') {
      starIndex = patternIndex++;
      restartIndex = textIndex;
    } else if (pattern[patternIndex] === '?' || pattern[patternIndex] === text[textIndex]) {
      patternIndex++;
      textIndex++;
    } else if (starIndex >= 0) {
      patternIndex = starIndex + 1;
      textIndex = ++restartIndex;
    } else {
      return false;
    }
  }
  return /^\**$/.test(pattern.slice(patternIndex));
}

/**
 * Returns the name patterns and LABEL=PATTERN terms that match no target. Exclusions are ignored.
 * @param {string[]} terms
 * @param {Target[]} targets
 */
export function findUnmatchedTerms(terms, targets) {
  return terms.filter(term => {
    const separator = term.indexOf('=');
    const key = separator < 0 ? null : term.slice(0, separator).trim();
    const pattern = term.slice(separator + 1).trim();
    const isExclusion = pattern.startsWith('!') || /^!|!$/.test(key ?? '');
    return !isExclusion && term !== '*' && !targets.some(({ name, labels }) => key === null
      ? matchesPattern(pattern.toLowerCase(), name.toLowerCase())
      : matchesPattern(pattern, String(labels?.[key] ?? '')));
  });
}

/** @typedef {(number | null)[]} Values */
/** @typedef {{ name: string, title: string, built_in: boolean, panels: number, revision: string, problem: string | null }} BoardInfo */
/** @typedef {{ name: string, multiple: boolean, selected: string[], options: string[] }} Variable */

/**
 * @typedef {object} PanelSeries
 * @property {string} name
 * @property {number} color The index of the line's color in the palette.
 * @property {string} text The last value with its unit.
 * @property {'warning' | 'critical' | null} level
 * @property {string | null} node
 * @property {Values} values
 * @property {Values | null} min
 * @property {Values | null} max
 * @property {Values | null} earlier
 */

/**
 * @typedef {object} PanelData
 * @property {PanelSeries[]} series
 * @property {string[]} columns
 * @property {string[][]} rows
 * @property {number} omitted
 * @property {string | null} error
 * @property {string[]} warnings
 */

/**
 * @typedef {object} Panel
 * @property {'heading' | 'line' | 'value' | 'bars' | 'table'} type
 * @property {string} title
 * @property {number} width
 * @property {boolean} folded
 * @property {string} unit
 * @property {boolean} stacked
 * @property {number | null} max
 * @property {number | null} warning
 * @property {number | null} critical
 * @property {PanelData | null} data
 */

/**
 * @typedef {{ board: BoardInfo, start_ms: number, step_ms: number, refresh_ms: number, shortened_range_ms: number | null,
 *   variables: Variable[], panels: Panel[] }} Board
 */

export const KIND = 'boards';

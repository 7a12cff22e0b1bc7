// Numbers as the dashboard writes them. Null is a number that nobody knows.

// A whole percentage.
export function percent(value) {
  return value === null ? '-' : `${Math.round(value)}%`;
}

// Three digits and the unit that fits; step is the factor from one unit to the next.
function scaled(value, step, units) {
  if (value === null) {
    return '-';
  }
  let number = value;
  let unit = 0;
  while (number >= 999.5 && unit < units.length - 1) {
    number /= step;
    unit += 1;
  }
  const digits = unit === 0 || number >= 99.95 ? 0 : number < 9.995 ? 2 : 1;
  return `${unit === 0 ? Math.round(number) : number.toFixed(digits)} ${units[unit]}`;
}

// Bytes that were sent, in powers of 1000.
export function bytes(value) {
  return scaled(value, 1000, ['B', 'kB', 'MB', 'GB', 'TB']);
}

// Bytes of memory and disks, in powers of 1024.
export function size(value) {
  return scaled(value, 1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB']);
}

// Bytes a second.
export function rate(value) {
  return value === null ? '-' : `${bytes(value)}/s`;
}

// A load average.
export function load(value) {
  return value === null ? '-' : value.toFixed(1);
}

// A share of time, rounded down: 100 % is only what was never away.
export function availability(share) {
  return share >= 1 ? '100%' : `${(Math.floor(share * 10_000) / 100).toFixed(2)}%`;
}

// Any other number, with its unit in UCUM; {…} is a remark and not a unit.
function plain(value, unit) {
  if (value === null) {
    return '-';
  }
  const shown = unit === 'Cel' ? '°C' : unit;
  return `${Number(value.toPrecision(3))}${shown && !shown.startsWith('{') ? ` ${shown}` : ''}`;
}

// Seconds; those of hours and days in the unit that fits.
function span(value) {
  if (value === null || value < 120) {
    return plain(value, 's');
  }
  const [unit, seconds] = value < 7200 ? ['min', 60] : value < 172_800 ? ['h', 3600] : ['d', 86_400];
  return `${Math.round(value / seconds)} ${unit}`;
}

// The function that writes numbers of a unit in UCUM, where 1 is a share.
export function writerOf(unit) {
  switch (unit) {
    case '1':
      return value => percent(value === null ? null : value * 100);
    case 'By':
      return size;
    case 'By/s':
      return rate;
    case 's':
      return span;
    default:
      return value => plain(value, unit);
  }
}

// The colour of a percentage: none below 75, warm, and hot from 90 on.
export function level(value) {
  const shown = Math.round(value ?? 0);
  return shown >= 90 ? 'hot' : shown >= 75 ? 'warm' : '';
}

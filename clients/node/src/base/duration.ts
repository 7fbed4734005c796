// Durations, in milliseconds.

import { invalid } from "./errors.js";

export const HOUR = 3_600_000;
export const DAY = 24 * HOUR;

export function milliseconds(field: string, value: number, low = 0, high = 366 * DAY): number {
  if (typeof value === "number" && value >= low && value <= high) return Math.round(value);
  throw invalid(field, `must be a number between ${low} and ${high}, got ${value}`);
}

/** For a sleep or wait. The time until a date is negative in each run after that date. */
export function millisecondsLeft(field: string, value: number): number {
  return Number.isFinite(value) && value < 0 ? 0 : milliseconds(field, value);
}

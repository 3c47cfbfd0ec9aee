/** One pause of the whole fleet, or a freeze that is in effect. */
export interface PauseEntry {
  who: string;
  reason: string;
  isFreeze?: true;
}

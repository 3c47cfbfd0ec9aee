type Done = () => void;

/**
 * With this as its option `mq`, aedes routes no messages. The hub stores what a site sends before
 * the broker acknowledges it, and `SiteSubscriptions` delivers what the hub sends.
 */
export const NO_ROUTING = {
  emit: (_packet: unknown, done: Done): void => done(),
  on: (_topic: string, _deliver: unknown, done?: Done): void => done?.(),
  removeListener: (_topic: string, _deliver: unknown, done?: Done): void => done?.(),
  close: (done: Done): void => done(),
};

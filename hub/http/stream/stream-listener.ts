/** Holds the last view and heartbeat that a listener was sent. */
export interface Received<View> {
  view: View | null;
  beat: object | null;
}

export interface StreamEvent<View> extends Received<View> {
  /**
   * All listeners that get this event share the bytes, because a first event can have megabytes.
   */
  pieces: readonly Uint8Array[];
}

const PULSE = [Buffer.from("event: pulse\ndata:\n\n")];

/**
 * Represents one open stream. A slow listener skips outdated events when it asks for the next one.
 */
export class StreamListener<View> {
  private readonly eventAfter: (received: Received<View>) => StreamEvent<View> | null;
  private readonly onClose: () => void;
  private received: Received<View> = { view: null, beat: null };
  private onWake: (() => void) | null = null;
  private isPulseDue = false;
  private closed = false;

  constructor(eventAfter: (received: Received<View>) => StreamEvent<View> | null, onClose: () => void) {
    this.eventAfter = eventAfter;
    this.onClose = onClose;
  }

  /** Signals that there may be a new event. */
  wake(): void {
    this.onWake?.();
  }

  /** Makes the next event a `pulse`, unless there is news. */
  pulse(): void {
    this.isPulseDue = true;
    this.wake();
  }

  /**
   * Resolves with the next event, or with null once the stream is closed. Only one caller may wait
   * at a time.
   */
  async next(): Promise<readonly Uint8Array[] | null> {
    while (!this.closed) {
      const event = this.eventAfter(this.received);
      const { isPulseDue } = this;
      this.isPulseDue = false;
      if (event !== null) {
        const { pieces, ...received } = event;
        this.received = received;
        return pieces;
      }
      if (isPulseDue) return PULSE;
      await new Promise<void>((resolve) => (this.onWake = resolve));
      this.onWake = null;
    }
    return null;
  }

  close(): void {
    this.closed = true;
    this.onClose();
    this.wake();
  }
}

import { VERBS, type Verb } from "../../shared/run-verbs.ts";
import { endFaults, faultsOf, strandSites } from "./faults.ts";
import { Authors } from "./people/authors.ts";
import { actAsOperators, askFor, resumeAfterRestore } from "./people/operators.ts";
import { MINUTE, type StoryContext } from "./story-context.ts";

/** Faults in `often` happen this many times as often. */
const OFTEN = 6;

/** Random acts of people and faults. Then the faults end, and the fleet has time to settle. */
export class Story {
  /** When the simulation ends. */
  end: number;
  private readonly story: StoryContext;
  private readonly authors: Authors;
  private faultsEnd: number;

  constructor(story: StoryContext) {
    this.story = story;
    this.authors = new Authors(story);
    const { queue, random, stretch } = story.context;
    this.faultsEnd = queue.now + random.between(stretch === 1 ? 10 : 25, 40) * MINUTE * stretch;
    this.end = this.faultsEnd + 45 * MINUTE * stretch;
  }

  begin(): void {
    const { context, often, without } = this.story;
    this.authors.begin();
    if (often.includes("sites-stranded")) strandSites(this.story);
    this.every(4 * MINUTE, () => this.authors.write());
    this.every(2 * MINUTE, () => actAsOperators(this.story));
    for (const verb of Object.keys(VERBS) as Verb[])
      if (often.includes(verb)) this.every(MINUTE / 2, () => askFor(this.story, verb));
    for (const [name, [minutes, fault]] of Object.entries(faultsOf(this.story))) {
      const isOften = often.includes(name);
      if (!without.has(name) && context.random.chance(isOften ? 1 : 0.7))
        this.every((isOften ? minutes / OFTEN : minutes) * MINUTE, () => this.strike(name, fault));
    }
    context.queue.after(this.faultsEnd - context.queue.now, () => {
      context.trace.note("calm");
      endFaults(this.story);
      for (let minute = 2; minute <= 12; minute += 2)
        context.queue.after(minute * MINUTE * context.stretch, () => resumeAfterRestore(this.story));
    });
  }

  private strike(name: string, fault: () => void): void {
    this.story.context.trace.event(`fault ${name}`);
    this.story.context.trace.note(`fault ${name}`);
    fault();
  }

  private every(meanMs: number, work: () => void): void {
    const { queue, random, stretch } = this.story.context;
    const again = () => {
      queue.after(random.between(0.2, 1.8) * meanMs * stretch, () => {
        if (queue.now >= this.faultsEnd) return;
        work();
        again();
      });
    };
    again();
  }
}

interface RunningVersion {
  bundle: string;
  version: string;
  /** An update or a rollback is under way. */
  isMoving: boolean;
  isCommitted: boolean;
}

/** People need a diagnosis most while a version fails, so each refusal says how they get one. */
const OTHER_BUNDLES = "the actions of other bundles still run, so keep actions for diagnosis in a bundle of their own";

/**
 * Returns why a site starts no action of a bundle, or null if it starts them. The site enforces
 * this, and the hub uses it to offer only what can run.
 */
export function actionRefusal({ bundle, version, isMoving, isCommitted }: RunningVersion): string | null {
  if (isMoving)
    return `an update or rollback of ${bundle} is under way, so none of its actions starts until that has ended; ${OTHER_BUNDLES}`;
  if (isCommitted) return null;
  return `the site has not committed ${bundle} ${version}, so it runs none of its actions; ${OTHER_BUNDLES}`;
}

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "../k8s/build.ts";
import { builtRelease } from "../support/released-programs.ts";

/** A shell script that fills the current folder with version `$1` of a layer. */
interface Recipe {
  name: string;
  versions: readonly [string, string];
  script: string;
  /** Returns a folder, which the script gets as `$2`. */
  source?: (version: string) => string;
}

const GO_SERVER = `package main
import ("encoding/json"; "log"; "net/http")
func main() {
  http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
    json.NewEncoder(w).Encode(map[string]string{"greeting": "GREETING"})
  })
  log.Fatal(http.ListenAndServe(":8080", nil))
}`;

const RECIPES: readonly Recipe[] = [
  {
    name: "npm tree, express 4.21.1 to 4.21.2",
    versions: ["4.21.1", "4.21.2"],
    script: `echo '{}' >package.json
      npm install --silent --ignore-scripts --save-exact express@$1 pg@8.13.1 pino@9.5.0 lodash@4.17.21 typescript@5.6.3`,
  },
  {
    name: "Python tree, Django 5.1.3 to 5.1.4",
    versions: ["5.1.3", "5.1.4"],
    script:
      "python3 -m pip install --quiet --root-user-action=ignore --target . Django==$1 gunicorn==23.0.0 requests==2.32.3 'psycopg[binary]==3.2.3'",
  },
  {
    name: "Go server, one changed line",
    versions: ["Welcome", "Welcome back"],
    script: `cat <<'END' | sed "s/GREETING/$1/" >main.go\n${GO_SERVER}\nEND
      CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o server main.go; rm main.go`,
  },
  {
    name: "Skerry's programs, 0.1.0 to 0.2.0",
    versions: ["0.1.0", "0.2.0"],
    script: `cp -R "$2/." .
      # The client for kubeconfig files is left out, because it is large and rarely changes.
      find . -size +4M -delete`,
    source: builtRelease,
  },
];

export interface LayerPair {
  name: string;
  /** Tar files. As in a real build, each file has the time at which it was installed. */
  before: Buffer;
  after: Buffer;
}

/** Installs them once, with npm, pip and Go, and keeps them in the cache of the tests. */
export function realLayers(): LayerPair[] {
  const cache = join(cacheFolder(process.env), "layers");
  mkdirSync(cache, { recursive: true });
  const layer = ({ name, script, source }: Recipe, version: string): Buffer => {
    const file = join(cache, `${name} ${version}.tar`.replaceAll(/[^\w.]+/g, "-"));
    if (!existsSync(file)) {
      const folder = mkdtempSync(join(cache, "making-"));
      execFileSync("sh", ["-ec", script, "sh", version, source?.(version) ?? ""], {
        cwd: folder,
        stdio: ["ignore", "ignore", "inherit"],
      });
      execFileSync("tar", ["--sort=name", "--format=gnu", "-cf", `${file}.new`, "-C", folder, "."]);
      renameSync(`${file}.new`, file);
      rmSync(folder, { recursive: true });
    }
    return readFileSync(file);
  };
  return RECIPES.map((recipe) => ({
    name: recipe.name,
    before: layer(recipe, recipe.versions[0]),
    after: layer(recipe, recipe.versions[1]),
  }));
}

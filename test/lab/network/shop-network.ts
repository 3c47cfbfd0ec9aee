import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { type Internet, shell } from "./internet.ts";
import { configureSquid, INTERCEPT_PORT, PROXY_PORT, type SquidFiles, type SquidOptions } from "./squid.ts";

export interface NetworkOptions {
  /** The machine's addresses. By default it has only IPv4. */
  families?: readonly (4 | 6)[];
  roundTripMs?: number;
  /** The line loses this share of the packets in each direction. */
  lossPercent?: number;
  /** The router forgets idle connections after this time, and then drops their packets. */
  natSeconds?: number;
  /** Runs Squid on the router. The firewall then starts as `proxy only`. */
  squid?: SquidOptions;
  firewall?: Firewall;
}

const LARGE_UPLOADS = "leaving oifname line meta length > 1420 drop";
const LARGE_DOWNLOADS = "arriving iifname line meta length > 1420 drop";

/** The router's rules for nftables, each with its chain. */
const FIREWALLS = {
  open: [],
  "proxy only": ["forward reject"],
  "DNS only": ["forward meta l4proto tcp reject with tcp reset"],
  "broken IPv6": ["forward meta nfproto ipv6 drop"],
  "transparent inspection": [`prerouting iifname lan tcp dport 443 redirect to ${INTERCEPT_PORT}`],
  // On the backup line, packets to the proxy vanish.
  LTE: [`input tcp dport { ${PROXY_PORT}, ${INTERCEPT_PORT} } drop`],
  // No ICMP message tells the sender of the loss.
  "small packets": [LARGE_UPLOADS, LARGE_DOWNLOADS],
  "small packets in the upload": [LARGE_UPLOADS],
  "small packets in the download": [LARGE_DOWNLOADS],
  "no data": ["forward tcp flags & psh == psh drop"],
} satisfies Record<string, string[]>;
export type Firewall = keyof typeof FIREWALLS;

/**
 * A machine behind a router with NAT, each in a network namespace. A second cable joins the machine
 * to the test. It carries the cluster's API and the site page, and has no route to the hub.
 */
export class ShopNetwork {
  /** Put this before a command to run it at the machine. */
  readonly atMachine: string[];
  /** The two ends of the second cable. */
  readonly testAddress: string;
  readonly machineAddress: string;
  /** The `host:port` of Squid. */
  readonly proxy: string;
  squid: SquidFiles | undefined;
  private readonly internet: Internet;
  private readonly number: number;
  private readonly atRouter: string;

  /** Each shop has its own `number`, from 1 to 255. */
  constructor(internet: Internet, number: number) {
    this.internet = internet;
    this.number = number;
    this.atMachine = ["ip", "netns", "exec", `machine${number}`];
    this.atRouter = `ip netns exec router${number}`;
    this.testAddress = `198.19.${number}.1`;
    this.machineAddress = `198.19.${number}.2`;
    this.proxy = `198.18.${number}.1:${PROXY_PORT}`;
  }

  async start(options: NetworkOptions): Promise<void> {
    const { squid, firewall = squid ? "proxy only" : "open" } = options;
    await this.addMachine(options);
    await this.addLine(options);
    await this.addNat(options);
    await this.splitIntoPackets();
    await this.setFirewall(firewall);
    if (squid !== undefined) await this.startSquid(squid);
  }

  /** A namespace takes its cables with it too late for the next test file. */
  async remove(): Promise<void> {
    await shell(`ip link delete test${this.number}; ip link delete line${this.number}`);
  }

  async setFirewall(firewall: Firewall): Promise<void> {
    const rules = FIREWALLS[firewall].map((rule) => `add rule inet firewall ${rule}`);
    await shell(`${this.atRouter} nft '${["flush table inet firewall", ...rules].join("; ")}'`);
  }

  /** The Pods of k3s get their MTU from the machine's network interface. */
  async setMtu(bytes: number): Promise<void> {
    await shell(`ip -n machine${this.number} link set lan mtu ${bytes}`);
  }

  /** Gives the programs that start at the machine from now on this DNS server, and no other. */
  useDnsServer(address: string): void {
    const file = join(this.internet.folder, `resolv${this.number}.conf`);
    writeFileSync(file, `nameserver ${address}\n`);
    this.atMachine.push("sh", "-c", `mount --bind ${file} /etc/resolv.conf && exec "$@"`, "-");
  }

  /** Counts the TCP traffic on the line so far, in both directions and with IP headers. */
  async traffic(): Promise<{ bytes: number; connections: number }> {
    const read = async (counter: string, unit: string): Promise<number> =>
      Number(
        new RegExp(`${unit} (\\d+)`).exec(await shell(`${this.atRouter} nft list counter inet line ${counter}`))?.[1],
      );
    return { bytes: await read("traffic", "bytes"), connections: await read("opened", "packets") };
  }

  private async addMachine({ families = [4] }: NetworkOptions): Promise<void> {
    const n = this.number;
    await shell(`for name in machine${n} router${n}; do
        ip netns add $name
        ip -n $name link set lo up
        ip netns exec $name sysctl -q net.ipv6.conf.default.accept_dad=0
      done
      ip link add test${n} up type veth peer test netns machine${n}
      ip address add ${this.testAddress}/30 dev test${n}
      ip -n machine${n} address add ${this.machineAddress}/30 dev test
      ip -n machine${n} link set test up
      ip -n router${n} link add lan up type veth peer lan netns machine${n}
      ip -n machine${n} link set lan up`);
    for (const family of families) {
      const [net, bits] = family === 4 ? [`198.18.${n}.`, 24] : [`2001:db8:${n}:1::`, 64];
      await shell(`ip -n router${n} address add ${net}1/${bits} dev lan
        ip -n machine${n} address add ${net}2/${bits} dev lan
        ip -n machine${n} route add default via ${net}1`);
    }
  }

  private async addLine({ roundTripMs }: NetworkOptions): Promise<void> {
    const n = this.number;
    if (roundTripMs === undefined) await shell(`ip link add line${n} type veth peer end${n}`);
    else await this.addDelay(roundTripMs / 2);
    // Both ends have the same hardware address, so that ARP need not cross a bad line.
    await shell(`ip link set end${n} down
      ip link set end${n} netns router${n} name line
      ip link set line${n} address 02:00:00:00:00:01 arp off up
      ip -n router${n} link set line address 02:00:00:00:00:01 arp off up`);
    for (const [net, bits] of [
      [`198.19.${n}.`, 30],
      [`2001:db8:${n}:2::`, 64],
    ]) {
      await shell(`ip address add ${net}5/${bits} dev line${n}
        ip -n router${n} address add ${net}6/${bits} dev line
        ip -n router${n} route add default via ${net}5`);
    }
  }

  /** Not every kernel has netem, so wirefilter delays the packets between two tap devices. */
  private async addDelay(oneWayMs: number): Promise<void> {
    const { number: n, internet } = this;
    const socket = join(internet.folder, `switch${n}`);
    await shell(`for tap in line${n} end${n}; do ip tuntap add $tap mode tap; ip link set $tap up; done`);
    internet.serve(`switch${n}`, ["vde_switch", "--hub", "--tap", `line${n}`, "--sock", socket]);
    await waitUntil(() => existsSync(join(socket, "ctl")));
    internet.serve(`delay${n}`, ["wirefilter", "-v", `${socket}:tap://end${n}`, "-d", String(oneWayMs)]);
    await waitFor(() => shell(`ip link show end${n} | grep LOWER_UP`), { everyMs: 200 });
  }

  /** A virtual cable would carry many TCP segments as one, whose size no real line ever sees. */
  private async splitIntoPackets(): Promise<void> {
    const n = this.number;
    await shell(`ip link set line${n} gso_max_segs 1
      ip -n router${n} link set line gso_max_segs 1
      ip -n machine${n} link set lan gso_max_segs 1`);
  }

  private async addNat({ natSeconds = 86_400, lossPercent = 0 }: NetworkOptions): Promise<void> {
    await shell(`${this.atRouter} nft '
      table inet firewall {
        chain prerouting { type nat hook prerouting priority dstnat; }
        chain input { type filter hook input priority 0; }
        chain forward { type filter hook forward priority 0; }
        chain arriving { type filter hook prerouting priority 0; }
        chain leaving { type filter hook postrouting priority 0; }
      }
      table inet line {
        counter traffic {}
        counter opened {}
        chain arriving {
          type filter hook prerouting priority -150
          iifname line meta l4proto tcp counter name traffic
          iifname != lo numgen random mod 100 < ${lossPercent} drop
          meta l4proto tcp ct state invalid drop
        }
        chain leaving {
          type filter hook postrouting priority 0
          oifname line meta l4proto tcp counter name traffic
          oifname line tcp flags == syn counter name opened
        }
        chain hide { type nat hook postrouting priority srcnat; oifname line masquerade; }
      }'
      ${this.atRouter} sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 \\
        net.netfilter.nf_conntrack_tcp_loose=0 net.netfilter.nf_conntrack_tcp_timeout_established=${natSeconds}`);
  }

  private async startSquid(options: SquidOptions): Promise<void> {
    const name = `squid${this.number}`;
    this.squid = configureSquid(join(this.internet.folder, name), options);
    this.internet.serve(name, [...this.atRouter.split(" "), ...this.squid.command]);
    await waitFor(() => shell(`${this.atRouter} ss -ltn | grep :${PROXY_PORT}`), { everyMs: 200 });
  }
}

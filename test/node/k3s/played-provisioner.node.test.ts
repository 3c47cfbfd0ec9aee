import { provisionerContract } from "../../contract/k3s/provisioner.ts";
import { useShop } from "../shop.ts";

provisionerContract(useShop({ fleet: false }).node);

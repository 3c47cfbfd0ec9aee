import { writeToStream } from "mqtt-packet";

// By default, mqtt-packet caches a buffer for each of the 65,536 two-byte numbers, which takes 7
// MB.
writeToStream.cacheNumbers = false;

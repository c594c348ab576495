/** With these as the option `java` of packages, dozens of Java processes can share a small machine. */
export const frugalJava = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData'

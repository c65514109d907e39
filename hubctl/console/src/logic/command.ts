type Flags = Record<string, string | string[] | boolean | undefined>;

/** A hubctl command that is safe to paste into a POSIX shell, whatever the values contain. Empty flags are left out. */
export function command(subcommand: string, flags: Flags = {}): string {
  const words = Object.entries(flags).flatMap(([name, value]) => {
    if (typeof value === "boolean") return value ? [`--${name}`] : [];
    const values = [value ?? []].flat().filter(Boolean);
    return values.map((text) => `--${name}${text.startsWith("-") ? "=" : " "}${quote(text)}`);
  });
  return ["hubctl", subcommand, ...words].join(" ");
}

function quote(text: string): string {
  return /^[\w./:@,=+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

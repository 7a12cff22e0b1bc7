using System.Text;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using Hocon;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>Fuzzes configuration files. Invalid input must always result in a <see cref="HoconException"/>.</summary>
internal sealed class ConfigFuzzTarget(string name, Action<string> parse, string[] validInputs) : IFuzzTarget
{
    public static ConfigFuzzTarget HoconConfig { get; } = new(
        "hocon",
        text => HoconReader.Read(
            text, "hostile.conf", (_, name) => new HoconSource(name, "included = 1\n"), name => name == "HOME" ? "/home" : null),
        [
            "a { b = 1, c : [1, 2, \"x\"], d += 3 }\na.e = ${a.b} # comment\n",
            "x = ${?HOME}\ny = \"\"\"raw \\ \"\"\"\nz = 10 MiB\nt = 1.5s // c\ninclude \"other.conf\"\n",
            "{ \"quoted key\" : null, list = [ { a : 1 }, { a : 2 } ] ${?b}, b = [true] }",
            "a = ${b}\nb = ${c} x ${c}\nc = { d : 1 } { e : 2 }\nself = 1\nself = ${self}0\n",
        ]);

    public static ConfigFuzzTarget ChecksConfig { get; } = new(
        "checks",
        text => CheckReader.Read(HoconReader.Read(text, "checks.conf")),
        [
            "shop = \"https://shop.example/\"\ndb = \"db.example:5432\"\ngate = \"fe80::1\"\n",
            "api { http = \"https://api.example/\", every = 30s, timeout = 3s, slower-than = 800ms, status = [200, 301], json { path = "
                + "a.0, value = ok }, headers { X = y } }\n",
            "mail { tls = mail.example, min-days-valid = 14, from { where = europe }, locations = all, quorum = 2, "
                + "runs-on = web-1, labels { owner = ann } }\n",
            "web { process = nginx, from = [\"web-*\", \"!web-test*\"] }\nnew { version = \"https://a.example/\", "
                + "current-version = \"1.2\" }\nmx { dns = a.example, type = MX, values = [b] }\n",
        ]);

    public string Name => name;

    public IEnumerable<byte[]> GetValidInputs() => validInputs.Select(Encoding.UTF8.GetBytes);

    public void Read(byte[] bytes) => parse(Encoding.UTF8.GetString(bytes));

    public bool IsExpectedException(Exception e) => e is HoconException;

    /// <summary>The limit is fixed because substitutions can expand the input up to the parser's own size limit.</summary>
    public long GetMaxAllocatedBytes(int length) => 256L << 20;
}

using System.IO.Enumeration;
using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Answers with the number of updates that wait, a JSON object (see <see cref="UpdateStatus"/>). The package manager reads the lists that
/// the machine has; nothing is fetched and nothing is changed.
/// </summary>
internal static class UpdatesTask
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(50);

    public static async Task RunAsync(HelperRequest request)
    {
        if (await CountAsync(request.Root, request.Stop).ConfigureAwait(false) is { } facts)
        {
            await request.AnswerAsync(facts.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Null: the machine has no package manager that is known here.</summary>
    /// <exception cref="IOException">The package manager fails.</exception>
    public static async Task<UpdateStatus?> CountAsync(string root, CancellationToken stop)
    {
        if (MachineTool.Find(root, "apt-get") is { } apt)
        {
            // A package on hold stays vulnerable, so its update counts.
            var simulated = Run(
                apt, 0, "-s", "--ignore-hold", "-o", "Debug::NoLocking=true", "-o", "APT::Get::Upgrade-Allow-New=true", "upgrade");
            return ReadApt(await simulated.ConfigureAwait(false));
        }

        if (MachineTool.Find(root, "dnf") is { } dnf)
        {
            var all = await CountDnfAsync(dnf).ConfigureAwait(false);
            var security = all == 0 ? 0 : await CountDnfAsync(dnf, "--security").ConfigureAwait(false);
            return new UpdateStatus(security, all - security);
        }

        return MachineTool.Find(root, "apk") is { } apk ? ReadApk(await Run(apk, 0, "version", "-l", "<").ConfigureAwait(false)) : null;

        async Task<int> CountDnfAsync(MachineTool tool, params string[] filter)
        {
            const int SomeWait = 100;

            // Version locks are a plugin in dnf 4. dnf5 can only disable them together with all excludes, which takes a second query.
            var locks = ReadDnf5Locks($"{root}/etc/dnf/versionlock.toml");
            var hasPlugin = locks is null && File.Exists($"{root}/etc/dnf/plugins/versionlock.list");
            var updates = await ListAsync(hasPlugin ? ["--disableplugin=versionlock"] : []).ConfigureAwait(false);
            if (locks is not { Count: > 0 })
            {
                return updates.Count;
            }

            var unfiltered = await ListAsync(["--setopt=disable_excludes=*"]).ConfigureAwait(false);
            return updates.Count + unfiltered.Except(updates).Count(package => locks.Exists(
                pattern => FileSystemName.MatchesSimpleExpression(pattern, package.AsSpan(0, package.LastIndexOf('.')), false)));

            async Task<List<string>> ListAsync(string[] options) =>
                ReadDnf(await Run(tool, SomeWait, ["-C", "-q", .. options, "check-update", .. filter]).ConfigureAwait(false));
        }

        async Task<string> Run(MachineTool tool, int alsoGood, params string[] arguments)
        {
            var (code, output) = await tool.RunAsync(arguments, Longest, stop).ConfigureAwait(false);
            var command = $"{Path.GetFileName(tool.Path)} {string.Join(' ', arguments)}";
            return code == 0 || code == alsoGood
                ? output
                : throw new IOException(string.Create(CultureInfo.InvariantCulture, $"{command} exits with {code}"));
        }
    }

    /// <summary>Lines such as "Inst openssl [3.0.15-1] (3.0.16-1 Debian-Security:12/stable-security [amd64])".</summary>
    public static UpdateStatus ReadApt(string output)
    {
        var lines = output.Split('\n').Where(l => l.StartsWith("Inst ", StringComparison.Ordinal)).ToList();
        var security = lines.Count(l => l.IndexOf("security", l.IndexOf('(') + 1, StringComparison.OrdinalIgnoreCase) > 0);
        return new UpdateStatus(security, lines.Count - security);
    }

    /// <summary>
    /// Lines such as "openssl.x86_64    1:3.2.2-9.fc41    updates"; what replaces other packages is listed again behind them.
    /// </summary>
    /// <returns>The packages, as NAME.ARCH.</returns>
    public static List<string> ReadDnf(string output) => output
        .Split('\n')
        .TakeWhile(l => !l.StartsWith("Obsoleting", StringComparison.OrdinalIgnoreCase))
        .Where(l => l.Length > 0 && !char.IsWhiteSpace(l[0]))
        .Select(l => l.Split(' ')[0])
        .Where(package => package.Contains('.', StringComparison.Ordinal))
        .ToList();

    /// <summary>Lines such as "openssl-3.3.2-r1 &lt; 3.3.3-r0". Alpine doesn't mark what is about security.</summary>
    public static UpdateStatus ReadApk(string output) =>
        new(null, output.Split('\n').Count(l => l.Contains(" < ", StringComparison.Ordinal)));

    /// <summary>The name patterns of locked packages, from lines such as <c>name = "openssl"</c>. Null if there is no file.</summary>
    private static List<string>? ReadDnf5Locks(string path) => !File.Exists(path) ? null :
    [
        .. File.ReadLines(path)
            .Select(line => line.Split('#')[0].Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts is ["name", _])
            .Select(parts => parts[1].Trim('"', '\'')),
    ];
}

/// <param name="Security">Updates that wait and close a hole; null: the distribution doesn't mark them.</param>
/// <param name="Other">All others.</param>
internal sealed record UpdateStatus(int? Security, int Other)
{
    public string ToJson() => new JsonObject { ["security"] = Security, ["other"] = Other }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">It is malformed.</exception>
    public static UpdateStatus Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new UpdateStatus((int?)fields?["security"], (int?)fields?["other"] ?? 0);
    }
}

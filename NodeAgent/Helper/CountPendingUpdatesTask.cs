using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes the number of pending updates as a JSON object (see <see cref="UpdateStatus"/>). Only the local package index is used, so nothing
/// is downloaded or modified.
/// </summary>
internal static class CountPendingUpdatesTask
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(50);

    public static async Task RunAsync(HelperRequest request)
    {
        if (await CountAsync(request.Root, request.CancellationToken).ConfigureAwait(false) is { } status)
        {
            await request.WriteLineAsync(status.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Counts the pending updates. Returns null if no supported package manager is installed.</summary>
    /// <exception cref="IOException">The package manager failed.</exception>
    public static async Task<UpdateStatus?> CountAsync(string root, CancellationToken cancellationToken)
    {
        if (SystemTool.Find(root, "apt-get") is { } apt)
        {
            // Held packages remain vulnerable, so their updates are counted.
            var simulation = RunToolAsync(
                apt, 0, "-s", "--ignore-hold", "-o", "Debug::NoLocking=true", "-o", "APT::Get::Upgrade-Allow-New=true", "upgrade");
            return ParseAptOutput(await simulation.ConfigureAwait(false));
        }

        if (SystemTool.Find(root, "dnf") is { } dnf)
        {
            var total = await CountDnfAsync(dnf).ConfigureAwait(false);
            var security = total == 0 ? 0 : await CountDnfAsync(dnf, "--security").ConfigureAwait(false);
            return new UpdateStatus(security, total - security);
        }

        return SystemTool.Find(root, "apk") is { } apk
            ? ParseApkOutput(await RunToolAsync(apk, 0, "version", "-l", "<").ConfigureAwait(false))
            : null;

        async Task<int> CountDnfAsync(SystemTool tool, params string[] filter)
        {
            const int UpdatesAvailableExitCode = 100;

            // In dnf 4, version locks are implemented by a plugin. In dnf5, they can be disabled only by disabling all excludes, so a
            // second query is required.
            var locks = ReadDnf5Locks($"{root}/etc/dnf/versionlock.toml");
            var hasPlugin = locks is null && File.Exists($"{root}/etc/dnf/plugins/versionlock.list");
            var updates = await ListAsync(hasPlugin ? ["--disableplugin=versionlock"] : []).ConfigureAwait(false);
            if (locks is not { Count: > 0 })
            {
                return updates.Count;
            }

            var unfiltered = await ListAsync(["--setopt=disable_excludes=*"]).ConfigureAwait(false);
            return updates.Count + unfiltered.Except(updates).Count(package => locks.Exists(
                pattern => NamePattern.Matches(pattern, package[..package.LastIndexOf('.')])));

            async Task<List<string>> ListAsync(string[] options) =>
                ParseDnfOutput(await RunToolAsync(tool, UpdatesAvailableExitCode, ["-C", "-q", .. options, "check-update", .. filter])
                    .ConfigureAwait(false));
        }

        async Task<string> RunToolAsync(SystemTool tool, int allowedExitCode, params string[] arguments)
        {
            var (exitCode, output) = await tool.RunAsync(arguments, CommandTimeout, cancellationToken).ConfigureAwait(false);
            var command = $"{Path.GetFileName(tool.Path)} {string.Join(' ', arguments)}";
            return exitCode == 0 || exitCode == allowedExitCode
                ? output
                : throw new IOException(string.Create(CultureInfo.InvariantCulture, $"{command} exited with code {exitCode}"));
        }
    }

    /// <summary>Parses lines such as "Inst openssl [3.0.15-1] (3.0.16-1 Debian-Security:12/stable-security [amd64])".</summary>
    public static UpdateStatus ParseAptOutput(string output)
    {
        var lines = output.Split('\n').Where(l => l.StartsWith("Inst ", StringComparison.Ordinal)).ToList();
        var security = lines.Count(l => l.IndexOf("security", l.IndexOf('(') + 1, StringComparison.OrdinalIgnoreCase) > 0);
        return new UpdateStatus(security, lines.Count - security);
    }

    /// <summary>
    /// Parses lines such as "openssl.x86_64 1:3.2.2-9.fc41 updates". The trailing "Obsoleting" section repeats packages and is ignored.
    /// </summary>
    /// <returns>The packages in NAME.ARCH format.</returns>
    public static List<string> ParseDnfOutput(string output) => output
        .Split('\n')
        .TakeWhile(l => !l.StartsWith("Obsoleting", StringComparison.OrdinalIgnoreCase))
        .Where(l => l.Length > 0 && !char.IsWhiteSpace(l[0]))
        .Select(l => l.Split(' ')[0])
        .Where(package => package.Contains('.', StringComparison.Ordinal))
        .ToList();

    /// <summary>Parses lines such as "openssl-3.3.2-r1 &lt; 3.3.3-r0". Alpine does not identify security updates.</summary>
    public static UpdateStatus ParseApkOutput(string output) =>
        new(null, output.Split('\n').Count(l => l.Contains(" < ", StringComparison.Ordinal)));

    /// <summary>
    /// Returns the name patterns of locked packages from lines such as <c>name = "openssl"</c>, or null if the file does not exist.
    /// </summary>
    private static List<string>? ReadDnf5Locks(string path) => !File.Exists(path) ? null :
    [
        .. File.ReadLines(path)
            .Select(line => line.Split('#')[0].Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts is ["name", _])
            .Select(parts => parts[1].Trim('"', '\'')),
    ];
}

/// <param name="SecurityUpdateCount">The number of pending security updates, or null if the distribution does not identify them.</param>
/// <param name="OtherUpdateCount">The number of other pending updates.</param>
internal sealed record UpdateStatus(int? SecurityUpdateCount, int OtherUpdateCount)
{
    public string ToJson() => new JsonObject { ["security"] = SecurityUpdateCount, ["other"] = OtherUpdateCount }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">The JSON is malformed.</exception>
    public static UpdateStatus Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new UpdateStatus((int?)fields?["security"], (int?)fields?["other"] ?? 0);
    }
}

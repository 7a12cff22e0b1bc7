using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <param name="Waiting">The number of sessions waiting for a lock.</param>
internal sealed record PostgresSessions(double Total, double Idle, double IdleInTransaction, double Waiting);

/// <summary>Measures the connections of a local PostgreSQL server without a login, using process titles and the config file.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed partial class PostgresProcesses(string root, DiscoveredProcess server)
{
    private const int MaxFiles = 50;
    private const int MaxFileBytes = 1024 * 1024;

    private readonly CgroupProcessReader _processes = new($"{root}/proc");
    private readonly Dictionary<string, string> _settings = new(StringComparer.OrdinalIgnoreCase);
    private int _fileCount;
    private double? _maxConnections;

    /// <summary>Gets the number of connections that are available to ordinary roles, or NaN if it is unknown.</summary>
    public double ConnectionLimit =>
        MaxConnections - GetSetting("superuser_reserved_connections", 3) - GetSetting("reserved_connections", 0);

    private double MaxConnections => _maxConnections ??= ReadMaxConnections();

    /// <summary>Returns null if the processes are not visible.</summary>
    public PostgresSessions? CountSessions()
    {
        var children = _processes.ReadText(server.Pid, $"task/{server.Pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var activities = children.Select(pid => SessionTitle().Match(_processes.GetCommandLine(pid)[0]))
            .Where(title => title.Success)
            .Select(title => title.Groups["activity"].Value.Trim())
            .Where(activity => activity is not ("authentication" or "startup" or "initializing"))
            .ToList();

        // ALTER SYSTEM writes to a file that the agent usually cannot read, so the actual limit can be higher.
        if (activities.Count > MaxConnections)
        {
            _maxConnections = double.NaN;
        }

        return children.Length == 0 ? null : new PostgresSessions(
            activities.Count,
            activities.Count(a => a == "idle"),
            activities.Count(a => a.StartsWith("idle in transaction", StringComparison.Ordinal)),
            activities.Count(a => a.EndsWith(" waiting", StringComparison.Ordinal)));
    }

    // "postgres: [CLUSTER: ]USER DATABASE CLIENT ACTIVITY". See https://www.postgresql.org/docs/current/monitoring-ps.html.
    [GeneratedRegex(@"^postgres: (?!(?:\S+: )?walsender ).+? (?:\[local\]|\S+\(\d+\))(?<activity> .*)?$")]
    private static partial Regex SessionTitle();

    [GeneratedRegex(@"^\s*(?:--|-c)?(?<name>[\w-]+)\s*[=\s]\s*(?:'(?<value>[^']*)'|(?<value>[^\s#]+))")]
    private static partial Regex Setting();

    private double GetSetting(string name, double defaultValue) =>
        _settings.TryGetValue(name, out var text) ? StatusFields.ParseNumber(text) : defaultValue;

    private double ReadMaxConnections()
    {
        ApplySettings(server.CommandLine, directory: null);
        var dataDirectory = server.CommandLine.SkipWhile(a => a != "-D").ElementAtOrDefault(1);

        // The paths of a container refer to its own file system.
        if (server.Container is null)
        {
            ReadFile(_settings.GetValueOrDefault("config_file") ?? $"{dataDirectory}/postgresql.conf");
            ReadFile($"{dataDirectory}/postgresql.auto.conf");
            ApplySettings(server.CommandLine, directory: null);
        }

        return GetSetting("max_connections", double.NaN);
    }

    /// <param name="directory">The base directory for includes, or null for command-line arguments.</param>
    private void ApplySettings(IEnumerable<string> lines, string? directory)
    {
        foreach (var match in lines.Select(line => Setting().Match(line)).Where(match => match.Success))
        {
            var (name, value) = (match.Groups["name"].Value.Replace('-', '_'), match.Groups["value"].Value);
            _settings[name] = value;
            if (directory is not null && name is "include" or "include_if_exists" or "include_dir")
            {
                var path = Path.Combine(directory, value);
                var files = name == "include_dir" ? ListConfigFiles(path) : [path];
                foreach (var file in files)
                {
                    ReadFile(file);
                }
            }
        }
    }

    private List<string> ListConfigFiles(string directory) => !Directory.Exists(root + directory) ? [] :
    [
        .. Directory.EnumerateFiles(root + directory, "*.conf", new EnumerationOptions())
            .Select(file => file[root.Length..])
            .Order(StringComparer.Ordinal),
    ];

    private void ReadFile(string path)
    {
        try
        {
            if (path.StartsWith('/') && ++_fileCount <= MaxFiles && TextFile.Read(root + path, MaxFileBytes) is { } text)
            {
                ApplySettings(text.Split('\n'), Path.GetDirectoryName(path));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The data directory is readable only by the server's user. Utilization is not reported if the limit is unknown.
        }
    }
}

namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>Manages the configured custom metric directories, which share one series limit and are scanned independently.</summary>
internal sealed class MetricFolderSet
{
    public const string FoldersKey = "monitor.agent.metrics";
    public const string TextfilesKey = "monitor.agent.metrics-textfiles";

    // Other users and cron jobs write to these directories and might store scripts there, so programs in them are never run.
    private static readonly string[] NodeExporterFolders = ["/var/lib/prometheus/node-exporter", "/var/lib/node_exporter"];

    private readonly MetricSourceStore _store = new();
    private readonly List<MetricFolder> _folders = [];
    private readonly List<CustomMetricSource> _configErrors = [];
    private CancellationTokenSource _stopCts = new();
    private int _lastStoreVersion = -1;

    /// <param name="folders">
    /// The directories that contain programs and <c>*.prom</c> files. Programs in node_exporter directories are never run.
    /// </param>
    /// <param name="textfileFolders">The directories from which only <c>*.prom</c> files are read.</param>
    public MetricFolderSet(IReadOnlyList<string> folders, IReadOnlyList<string> textfileFolders, IProgramRunner programs, TimeProvider time)
    {
        var textfiles = ResolvePaths(TextfilesKey, textfileFolders);
        var nodeExporterPaths = NodeExporterFolders.Select(NormalizePath).ToList();
        foreach (var path in ResolvePaths(FoldersKey, folders).Union(textfiles))
        {
            var isExporterPath = nodeExporterPaths.Exists(exporterPath =>
                path == exporterPath || path.StartsWith(exporterPath + Path.DirectorySeparatorChar, StringComparison.Ordinal));
            var allowPrograms = !textfiles.Contains(path) && !isExporterPath;
            _folders.Add(new MetricFolder(path, allowPrograms, _store, programs, time) { IsOptional = isExporterPath });
        }

        string NormalizePath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(programs.ResolvePath(path)));

        List<string> ResolvePaths(string key, IReadOnlyList<string> entries)
        {
            // The URL is omitted from the error because it can contain a password.
            _configErrors.AddRange(entries.Index().Where(e => IsUrl(e.Item)).Select(e => new CustomMetricSource(key, [], string.Create(
                CultureInfo.InvariantCulture,
                $"entry {e.Index + 1} must be a directory, not a URL; to scrape an exporter, "
                    + $"add a metrics program that runs curl -fsS URL"))));
            return [.. entries.Where(e => e.Length > 0 && !IsUrl(e)).Select(NormalizePath)];
        }
    }

    /// <summary>Gets the latest results. Programs are listed before files and take precedence for duplicate series.</summary>
    public IReadOnlyList<CustomMetricSource> Sources =>
        [.. _configErrors, .. _folders.SelectMany(f => f.Sources).OrderBy(s => s.LastWriteTime is not null)];

    /// <summary>Starts any due scans without blocking. Returns true if <see cref="Sources"/> has changed.</summary>
    public bool Poll(long tick)
    {
        var hasChanged = false;
        foreach (var folder in _folders)
        {
            hasChanged |= folder.Poll(tick, _stopCts.Token);
        }

        var version = _store.Version;
        hasChanged |= version != _lastStoreVersion;
        _lastStoreVersion = version;
        return hasChanged;
    }

    /// <summary>Reads every file and runs every program once. Each step is bounded by a timeout.</summary>
    public Task LoadAsync() => Task.WhenAll(_folders.Select(folder => folder.LoadAsync(_stopCts.Token)));

    /// <summary>Kills all running programs. A subsequent poll restarts them.</summary>
    public void Stop()
    {
        using var previousCts = Interlocked.Exchange(ref _stopCts, new CancellationTokenSource());
        previousCts.Cancel();
    }

    /// <summary>Matches <c>http://host/metrics</c> and <c>host:9100</c>, but not <c>C:\metrics</c>.</summary>
    private static bool IsUrl(string entry) =>
        entry.Contains("://", StringComparison.Ordinal)
            || (entry.Split('/')[0].Split(':') is [_, .., var port] && ushort.TryParse(port, out _));
}

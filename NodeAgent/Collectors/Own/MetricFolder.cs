namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// One folder of <c>*.prom</c> files and, if allowed, programs. It is scanned on a thread of its own, because a file system may hang.
/// </summary>
internal sealed class MetricFolder(string path, bool runsPrograms, SourceStore store, ILocalPrograms programs, TimeProvider time)
{
    public const int MaxSources = 200;

    // In ticks, which are seconds.
    private const int ScanInterval = 5;
    private const int MissingFolderInterval = 60;

    // The key of the folder's own error in the store. No file has this name.
    private const string Self = "";

    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(30);

    // Copies that package managers and administrators leave next to a program. They keep its execute permission.
    private static readonly string[] BackupExtensions =
        [".bak", ".old", ".orig", ".disabled", ".rpmnew", ".rpmsave", ".rpmorig", ".apk-new"];

    // Only the running scan uses these two.
    private readonly Dictionary<string, MetricFile> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MetricProgram> _programs = new(StringComparer.Ordinal);

    // Its result is the tick at which the next scan is due.
    private Task<long> _scan = Task.FromResult(0L);
    private long _scanStarted;
    private bool _isStalled;

    public IReadOnlyList<CustomMetricSource> Sources => _isStalled
        ? [new CustomMetricSource(path, [], "reading the folder takes more than 30 s; its file system or a link's target is not responding")]
        : store.Get(path);

    /// <summary>Starts a scan if one is due. Returns true when the folder has stopped responding, or has recovered.</summary>
    public bool Poll(long tick, CancellationToken stop)
    {
        var wasStalled = _isStalled;
        _isStalled = !_scan.IsCompleted && time.GetElapsedTime(_scanStarted) >= ScanTimeout;
        if (_scan.IsCompleted && tick >= _scan.Result)
        {
            StartScan(tick, stop);
        }

        return _isStalled != wasStalled;
    }

    /// <summary>Scans once, and waits for the programs.</summary>
    public async Task LoadAsync(CancellationToken stop)
    {
        StartScan(0, stop);
        try
        {
            await _scan.WaitAsync(ScanTimeout, time, stop).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return; // Poll reports it
        }

        await Task.WhenAll(_programs.Values.Select(program => program.Running)).ConfigureAwait(false);
    }

    private static bool IsTextfile(string name) => name.EndsWith(".prom", StringComparison.OrdinalIgnoreCase);

    private static bool IsIgnored(string name) => name is ['.', ..] or [.., '~']
        || (Path.GetExtension(name) is var extension
            && (BackupExtensions.Contains(extension) || extension.StartsWith(".dpkg-", StringComparison.Ordinal)));

    private void StartScan(long tick, CancellationToken stop)
    {
        _scanStarted = time.GetTimestamp();
        _scan = Task.Factory.StartNew(
            () => Scan(tick, stop), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private long Scan(long tick, CancellationToken stop)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var exists = Directory.Exists(path);
        var error = exists ? List(names) : File.Exists(path) ? "it is not a folder" : null;
        foreach (var name in _files.Keys.Concat(_programs.Keys).Where(name => !names.Contains(name)).ToList())
        {
            Forget(name);
        }

        store.Retain(path, error is null ? names : new HashSet<string>(names) { Self });
        if (error is not null)
        {
            store.Put(path, Self, new CustomMetricSource(path, [], error));
        }

        var budget = MetricFile.MaxFolderBytes;
        foreach (var name in names)
        {
            try
            {
                Update(name, tick, ref budget, stop);
            }
            catch (Exception e)
            {
                // Whatever goes wrong with one entry is that entry's error.
                Forget(name);
                store.Put(path, name, new CustomMetricSource(name, [], SafeName.Of(e.Message)));
            }
        }

        return exists ? _programs.Values.Select(p => p.DueTick).Append(tick + ScanInterval).Min() : tick + MissingFolderInterval;
    }

    /// <summary>Collects the first <see cref="MaxSources"/> names in alphabetical order, and returns the folder's error, if any.</summary>
    private string? List(SortedSet<string> names)
    {
        var skipped = 0;
        try
        {
            foreach (var file in Directory.EnumerateFiles(path))
            {
                var name = Path.GetFileName(file);
                if (!IsIgnored(name) && (IsTextfile(name) || (runsPrograms && programs.IsProgram(file))))
                {
                    names.Add(name);
                    skipped += names.Count > MaxSources && names.Remove(names.Max!) ? 1 : 0;
                }
            }
        }
        catch (Exception e)
        {
            return e is UnauthorizedAccessException ? "the agent's user is not allowed to list the folder" : SafeName.Of(e.Message);
        }

        return skipped == 0 ? null : string.Create(
            CultureInfo.InvariantCulture, $"{skipped} files after {SafeName.Of(names.Max!, 60)} are skipped: the limit is {MaxSources}");
    }

    private void Update(string name, long tick, ref long budget, CancellationToken stop)
    {
        var file = Path.Combine(path, name);
        if (IsTextfile(name))
        {
            var textfile = _files.GetValueOrDefault(name) ?? (_files[name] = new MetricFile(file, programs));
            if (textfile.Read(force: store.HasMoreRoomFor(path, name), ref budget) is { } source)
            {
                store.Put(path, name, source);
            }
        }
        else if (TrustedPath.FindProblem(file) is { } problem)
        {
            Forget(name);
            store.Put(path, name, new CustomMetricSource(name, [], $"not run: {SafeName.Of(problem)}"));
        }
        else
        {
            var program = _programs.GetValueOrDefault(name)
                ?? (_programs[name] = new MetricProgram(file, result => store.Put(path, name, result), programs, time));
            program.RunIfDue(tick, stop);
        }
    }

    private void Forget(string name)
    {
        _files.Remove(name);
        if (_programs.Remove(name, out var program))
        {
            program.Dispose();
        }
    }
}

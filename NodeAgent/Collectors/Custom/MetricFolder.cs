namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Scans a directory for <c>*.prom</c> files and, if allowed, metric programs. Each scan runs on a dedicated thread because file system
/// calls can hang.
/// </summary>
internal sealed class MetricFolder(string path, bool allowPrograms, MetricSourceStore store, IProgramRunner programs, TimeProvider time)
{
    public const int MaxSources = 200;

    // One tick is one second.
    private const int ScanIntervalTicks = 5;
    private const int MissingFolderRetryTicks = 60;

    // The store key for directory-level errors. An empty key cannot collide with a file name.
    private const string FolderErrorKey = "";

    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(30);

    // Backup copies left by package managers and administrators retain the execute permission and must not be run.
    private static readonly string[] BackupExtensions =
        [".bak", ".old", ".orig", ".disabled", ".rpmnew", ".rpmsave", ".rpmorig", ".apk-new"];

    // These dictionaries are accessed only by the active scan, so they need no locking.
    private readonly Dictionary<string, MetricFile> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MetricProgram> _programs = new(StringComparer.Ordinal);

    // The task result is the tick at which the next scan is due.
    private Task<long> _scanTask = Task.FromResult(0L);
    private long _scanStartTimestamp;
    private bool _isStalled;
    private bool _hasExisted;

    /// <summary>
    /// Gets a value indicating whether the directory is only a default, and may be inside the private directory of another program.
    /// </summary>
    public bool IsOptional { get; init; }

    public IReadOnlyList<CustomMetricSource> Sources => _isStalled
        ? [new CustomMetricSource(
            path, [], "directory scan timed out after 30s; the file system or a symbolic link target is not responding")]
        : store.GetSources(path);

    /// <summary>Starts a scan if one is due. Returns true if the directory became unresponsive or recovered.</summary>
    public bool Poll(long tick, CancellationToken cancellationToken)
    {
        var wasStalled = _isStalled;
        _isStalled = !_scanTask.IsCompleted && time.GetElapsedTime(_scanStartTimestamp) >= ScanTimeout;
        if (_scanTask.IsCompleted && tick >= _scanTask.Result)
        {
            StartScan(tick, cancellationToken);
        }

        return _isStalled != wasStalled;
    }

    /// <summary>Runs a single scan and waits for the started programs to finish.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        StartScan(0, cancellationToken);
        try
        {
            await _scanTask.WaitAsync(ScanTimeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return; // The Poll method reports the timeout.
        }

        await Task.WhenAll(_programs.Values.Select(program => program.CurrentRun)).ConfigureAwait(false);
    }

    private static bool IsTextfile(string name) => name.EndsWith(".prom", StringComparison.OrdinalIgnoreCase);

    private static bool IsIgnored(string name) => name is ['.', ..] or [.., '~']
        || (Path.GetExtension(name) is var extension
            && (BackupExtensions.Contains(extension) || extension.StartsWith(".dpkg-", StringComparison.Ordinal)));

    private void StartScan(long tick, CancellationToken cancellationToken)
    {
        _scanStartTimestamp = time.GetTimestamp();
        _scanTask = Task.Factory.StartNew(
            () => Scan(tick, cancellationToken), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private long Scan(long tick, CancellationToken cancellationToken)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var kind = PathProbe.GetKind(path);
        _hasExisted |= kind == PathKind.Directory;
        var exists = kind == PathKind.Directory || (kind == PathKind.Inaccessible && (_hasExisted || !IsOptional));
        var error = exists ? ListEntries(names) : kind == PathKind.File ? "not a directory" : null;
        foreach (var name in _files.Keys.Concat(_programs.Keys).Where(name => !names.Contains(name)).ToList())
        {
            RemoveSource(name);
        }

        store.Retain(path, error is null ? names : new HashSet<string>(names) { FolderErrorKey });
        if (error is not null)
        {
            store.Set(path, FolderErrorKey, new CustomMetricSource(path, [], error));
        }

        var remainingBytes = MetricFile.MaxDirectoryBytes;
        foreach (var name in names)
        {
            try
            {
                UpdateSource(name, tick, ref remainingBytes, cancellationToken);
            }
            catch (Exception e)
            {
                // A failure in one entry must not abort the scan.
                RemoveSource(name);
                store.Set(path, name, new CustomMetricSource(name, [], NameSanitizer.Sanitize(e.Message)));
            }
        }

        return exists ? _programs.Values.Select(p => p.DueTick).Append(tick + ScanIntervalTicks).Min() : tick + MissingFolderRetryTicks;
    }

    /// <summary>
    /// Collects the first <see cref="MaxSources"/> names in alphabetical order. Returns a directory-level error, or null on success.
    /// </summary>
    private string? ListEntries(SortedSet<string> names)
    {
        var skippedCount = 0;
        try
        {
            foreach (var file in Directory.EnumerateFiles(path))
            {
                var name = Path.GetFileName(file);
                if (!IsIgnored(name) && (IsTextfile(name) || (allowPrograms && programs.IsExecutable(file))))
                {
                    names.Add(name);
                    skippedCount += names.Count > MaxSources && names.Remove(names.Max!) ? 1 : 0;
                }
            }
        }
        catch (Exception e)
        {
            return e is UnauthorizedAccessException
                ? "cannot list the directory: permission denied for the agent user"
                : NameSanitizer.Sanitize(e.Message);
        }

        return skippedCount == 0 ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"skipped {Quantity.FormatCount(skippedCount, "file")} after {NameSanitizer.Sanitize(names.Max!, 60)}: "
                + $"the limit is {MaxSources} files");
    }

    private void UpdateSource(string name, long tick, ref long remainingBytes, CancellationToken cancellationToken)
    {
        var file = Path.Combine(path, name);
        if (IsTextfile(name))
        {
            var textfile = _files.GetValueOrDefault(name) ?? (_files[name] = new MetricFile(file, programs));
            if (textfile.Read(force: store.HasShareIncreased(path, name), ref remainingBytes) is { } source)
            {
                store.Set(path, name, source);
            }
        }
        else if (TrustedPathValidator.Validate(file) is { } trustError)
        {
            RemoveSource(name);
            store.Set(path, name, new CustomMetricSource(name, [], $"skipped: {NameSanitizer.Sanitize(trustError)}"));
        }
        else
        {
            var program = _programs.GetValueOrDefault(name)
                ?? (_programs[name] = new MetricProgram(file, result => store.Set(path, name, result), programs, time));
            program.RunIfDue(tick, cancellationToken);
        }
    }

    private void RemoveSource(string name)
    {
        _files.Remove(name);
        if (_programs.Remove(name, out var program))
        {
            program.Dispose();
        }
    }
}

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Inspects journald's storage. Units with <c>LogNamespace=</c> log to a directory named MACHINE-ID.NAMESPACE.</summary>
internal static class JournalDirectories
{
    private static readonly string[] Paths = ["/run/log/journal", "/var/log/journal"];
    private static readonly string NamespacePattern = new string('?', 32) + ".*";
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(15);

    public static bool HasJournalFiles(string root) => FindExisting(root).Any(path =>
        Directory.EnumerateFiles(path, "*.journal*", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 }).Any());

    /// <summary>Returns the journalctl option only if a namespace exists, because it requires systemd 245 or later.</summary>
    public static string[] GetNamespaceArguments(string root) => FindNamespaces(root).Any() ? ["--namespace=*"] : [];

    /// <summary>
    /// Runs a reader and cancels it when a namespace is created, which <c>journalctl --follow</c> does not detect. See
    /// process_inotify_event() in sd-journal.c.
    /// </summary>
    /// <returns>True if a namespace was created, or false if the reader completed.</returns>
    public static async Task<bool> RunUntilNamespaceCreatedAsync(
        HelperRequest request, Func<CancellationToken, Task> read, CancellationToken cancellationToken)
    {
        var known = FindNamespaces(request.Root).ToHashSet(StringComparer.Ordinal);
        using var readerCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reader = read(readerCts.Token);
        try
        {
            while (known.IsSupersetOf(FindNamespaces(request.Root)))
            {
                await Task.WhenAny(reader, Task.Delay(PollInterval, request.Time, readerCts.Token)).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (reader.IsCompleted)
                {
                    await reader.ConfigureAwait(false);
                    return false;
                }
            }

            return true;
        }
        finally
        {
            await readerCts.CancelAsync().ConfigureAwait(false);
            await reader.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static IEnumerable<string> FindExisting(string root) => Paths.Select(path => root + path).Where(Directory.Exists);

    private static IEnumerable<string> FindNamespaces(string root) =>
        FindExisting(root).SelectMany(path => Directory.EnumerateDirectories(path, NamespacePattern, new EnumerationOptions()));
}

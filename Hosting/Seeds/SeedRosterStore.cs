namespace ClusterMonitor.Hosting.Seeds;

/// <summary>Holds the seeds currently known to a running program. This type is thread-safe.</summary>
public sealed class SeedRosterStore(SeedRoster roster)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = CreateCompletionSource();

    public SeedRoster Current { get; private set; } = roster;

    public Task Changed => Volatile.Read(ref _changed).Task;

    public void Update(Func<SeedRoster, SeedRoster> update)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            var next = update(Current);
            if (ReferenceEquals(next, Current))
            {
                return;
            }

            Current = next;
            changed = _changed;
            Volatile.Write(ref _changed, CreateCompletionSource());
        }

        changed.SetResult();
    }

    /// <summary>Reads a saved seed list. Returns an empty roster if the file is missing or cannot be read.</summary>
    public static SeedRoster Read(string file)
    {
        try
        {
            return File.Exists(file) ? SeedRoster.Parse(File.ReadAllLines(file)) : SeedRoster.Empty;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return SeedRoster.Empty;
        }
    }

    public static void Write(string file, SeedRoster roster, UnixFileMode mode)
    {
        var text = string.Concat(roster
            .ToLines()
            .Prepend("# Known seeds in this cluster. This file is overwritten whenever the list changes.")
            .Select(l => l + "\n"));
        FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(text), mode);
    }

    private static TaskCompletionSource CreateCompletionSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

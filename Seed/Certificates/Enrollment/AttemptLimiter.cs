namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// Limits the number of enrollment attempts without a known token per minute from each address. This type is thread-safe.
/// </summary>
internal sealed class AttemptLimiter(TimeProvider time)
{
    public const int MaxFailuresPerMinute = 20;
    private const int MaxTrackedAddresses = 4096;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Dictionary<IPAddress, (long Since, int Count)> _failures = [];

    public bool IsAllowed(IPAddress address)
    {
        lock (_failures)
        {
            return !_failures.TryGetValue(address, out var entry) || time.GetElapsedTime(entry.Since) > Window
                || entry.Count < MaxFailuresPerMinute;
        }
    }

    public void RecordFailure(IPAddress address)
    {
        lock (_failures)
        {
            if (_failures.Count >= MaxTrackedAddresses)
            {
                _failures.Clear();
            }

            var isNewWindow = !_failures.TryGetValue(address, out var entry) || time.GetElapsedTime(entry.Since) > Window;
            _failures[address] = isNewWindow ? (time.GetTimestamp(), 1) : (entry.Since, entry.Count + 1);
        }
    }
}

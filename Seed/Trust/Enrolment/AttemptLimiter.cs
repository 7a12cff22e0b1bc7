namespace ClusterMonitor.Seed.Trust.Enrolment;

/// <summary>Limits refused attempts per minute and address: a guesser gets nowhere and costs nothing. Thread-safe.</summary>
internal sealed class AttemptLimiter(TimeProvider time)
{
    public const int MostPerMinute = 20;
    private const int MostAddresses = 4096;
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Dictionary<IPAddress, (long Since, int Count)> _failed = [];

    public bool MayTry(IPAddress from)
    {
        lock (_failed)
        {
            return !_failed.TryGetValue(from, out var f) || time.GetElapsedTime(f.Since) > Minute || f.Count < MostPerMinute;
        }
    }

    public void Failed(IPAddress from)
    {
        lock (_failed)
        {
            if (_failed.Count >= MostAddresses)
            {
                _failed.Clear();
            }

            var fresh = !_failed.TryGetValue(from, out var f) || time.GetElapsedTime(f.Since) > Minute;
            _failed[from] = fresh ? (time.GetTimestamp(), 1) : (f.Since, f.Count + 1);
        }
    }
}

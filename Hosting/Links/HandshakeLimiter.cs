namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Limits the number of concurrent handshakes from unauthenticated peers, in total and per address. This type is thread-safe.
/// </summary>
internal sealed class HandshakeLimiter(int limit, int limitPerAddress)
{
    private readonly Dictionary<IPAddress, int> _countByAddress = [];
    private readonly Lock _lock = new();
    private int _total;

    public long RejectedCount { get; private set; }

    public bool TryAcquire(IPAddress address)
    {
        lock (_lock)
        {
            var count = _countByAddress.GetValueOrDefault(address);
            if (_total >= limit || count >= limitPerAddress)
            {
                RejectedCount++;
                return false;
            }

            _total++;
            _countByAddress[address] = count + 1;
            return true;
        }
    }

    public void Release(IPAddress address)
    {
        lock (_lock)
        {
            _total--;
            var count = _countByAddress[address] - 1;
            if (count == 0)
            {
                _countByAddress.Remove(address);
            }
            else
            {
                _countByAddress[address] = count;
            }
        }
    }
}

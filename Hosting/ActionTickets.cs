using System.Security.Cryptography;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Numbers that each entitle to one action within <see cref="Life"/>. So nothing is done late or twice, whatever a link does to a message.
/// </summary>
public sealed class ActionTickets(TimeProvider time)
{
    /// <summary>From the issue until the action begins.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromSeconds(30);

    private const int Most = 1_000;

    private readonly Dictionary<ulong, (DateTimeOffset Wall, long Steady)> _issued = [];
    private readonly Lock _lock = new();

    /// <summary>A new one, never 0.</summary>
    public ulong Issue()
    {
        lock (_lock)
        {
            foreach (var old in _issued.Where(t => !IsFresh(t.Value)).Select(t => t.Key).ToList())
            {
                _issued.Remove(old);
            }

            if (_issued.Count >= Most)
            {
                _issued.Remove(_issued.MinBy(t => t.Value.Steady).Key);
            }

            var ticket = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
            _issued.Add(ticket, (time.GetUtcNow(), time.GetTimestamp()));
            return ticket;
        }
    }

    /// <summary>True once, and only while it is valid.</summary>
    public bool Use(ulong ticket)
    {
        lock (_lock)
        {
            return _issued.Remove(ticket, out var issued) && IsFresh(issued);
        }
    }

    /// <summary>Checks both clocks: the steady one stops while a machine sleeps, and the other one can be set back.</summary>
    private bool IsFresh((DateTimeOffset Wall, long Steady) issued) =>
        time.GetElapsedTime(issued.Steady) <= Life && time.GetUtcNow() - issued.Wall <= Life;
}

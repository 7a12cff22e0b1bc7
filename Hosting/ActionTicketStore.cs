using System.Security.Cryptography;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Issues single-use tickets that each authorize one action within <see cref="Lifetime"/>. Tickets prevent delayed or duplicated messages
/// from running an action late or twice.
/// </summary>
public sealed class ActionTicketStore(TimeProvider time)
{
    /// <summary>The maximum time between issuing a ticket and starting the action.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private const int MaxTickets = 1_000;

    private readonly Dictionary<ulong, (DateTimeOffset UtcTime, long Timestamp)> _issuedTickets = [];
    private readonly Lock _lock = new();

    /// <summary>Issues a new ticket. The value is never 0.</summary>
    public ulong Issue()
    {
        lock (_lock)
        {
            foreach (var expired in _issuedTickets.Where(t => !IsValid(t.Value)).Select(t => t.Key).ToList())
            {
                _issuedTickets.Remove(expired);
            }

            if (_issuedTickets.Count >= MaxTickets)
            {
                _issuedTickets.Remove(_issuedTickets.MinBy(t => t.Value.Timestamp).Key);
            }

            var ticket = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
            _issuedTickets.Add(ticket, (time.GetUtcNow(), time.GetTimestamp()));
            return ticket;
        }
    }

    /// <summary>Consumes a ticket. Returns false if the ticket is unknown, expired or already used.</summary>
    public bool TryRedeem(ulong ticket)
    {
        lock (_lock)
        {
            return _issuedTickets.Remove(ticket, out var issued) && IsValid(issued);
        }
    }

    /// <summary>Checks both clocks, because the monotonic clock stops during suspend and the wall clock can be set back.</summary>
    private bool IsValid((DateTimeOffset UtcTime, long Timestamp) issued) =>
        time.GetElapsedTime(issued.Timestamp) <= Lifetime && time.GetUtcNow() - issued.UtcTime <= Lifetime;
}

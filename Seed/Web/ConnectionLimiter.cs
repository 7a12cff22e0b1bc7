namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Limits the number of connections. When the limit is reached, a new connection evicts the one that has been idle the longest.
/// </summary>
internal sealed class ConnectionLimiter(int maxConnections)
{
    private readonly Lock _lock = new();

    /// <summary>The idle slots, ordered from least to most recently active.</summary>
    private readonly List<Slot> _idleSlots = [];
    private int _count;

    /// <summary>Acquires a slot, which is held until it is disposed or evicted.</summary>
    /// <param name="onEvicted">Called when the slot is evicted.</param>
    public Slot Acquire(Action onEvicted)
    {
        var slot = new Slot(this, onEvicted);
        var evicted = (Slot?)null;
        lock (_lock)
        {
            _idleSlots.Add(slot);
            if (++_count > maxConnections)
            {
                // If all other slots are busy, the new slot itself is evicted.
                evicted = _idleSlots[0];
                Release(evicted);
            }
        }

        evicted?.OnEvicted();
        return slot;
    }

    private void Release(Slot slot)
    {
        _idleSlots.Remove(slot);
        _count -= slot.IsHeld ? 1 : 0;
        slot.IsHeld = false;
    }

    internal sealed class Slot(ConnectionLimiter limiter, Action onEvicted) : IDisposable
    {
        private int _activeOperations;

        public Action OnEvicted => onEvicted;

        /// <summary>Gets or sets a value indicating whether the slot is held. The value is false after eviction or disposal.</summary>
        public bool IsHeld { get; set; } = true;

        /// <summary>Moves the slot to the end of the eviction order.</summary>
        public void RecordActivity() => AddActiveOperations(0);

        /// <summary>Updates the number of active operations. A slot with active operations cannot be evicted.</summary>
        /// <param name="delta">1 when an operation starts, or -1 when one completes.</param>
        public void AddActiveOperations(int delta)
        {
            lock (limiter._lock)
            {
                _activeOperations += delta;
                limiter._idleSlots.Remove(this);
                if (_activeOperations == 0 && IsHeld)
                {
                    limiter._idleSlots.Add(this);
                }
            }
        }

        public void Dispose()
        {
            lock (limiter._lock)
            {
                limiter.Release(this);
            }
        }
    }
}

namespace ClusterMonitor.Seed.Web;

/// <summary>When all places are taken, a newcomer gets the place of the holder that has been silent for longest.</summary>
internal sealed class ConnectionLimiter(int most)
{
    private readonly Lock _gate = new();

    /// <summary>The longest silent first; busy ones are not in it.</summary>
    private readonly List<Place> _silent = [];
    private int _count;

    /// <summary>Takes a place until it is disposed of.</summary>
    /// <param name="giveWay">Called when the place is taken away.</param>
    public Place Take(Action giveWay)
    {
        var place = new Place(this, giveWay);
        var loser = (Place?)null;
        lock (_gate)
        {
            _silent.Add(place);
            if (++_count > most)
            {
                // The newcomer itself when all others are busy.
                loser = _silent[0];
                Free(loser);
            }
        }

        loser?.GiveWay();
        return place;
    }

    private void Free(Place place)
    {
        _silent.Remove(place);
        _count -= place.IsTaken ? 1 : 0;
        place.IsTaken = false;
    }

    internal sealed class Place(ConnectionLimiter all, Action giveWay) : IDisposable
    {
        private int _works;

        public Action GiveWay => giveWay;

        /// <summary>False after it was taken away or left.</summary>
        public bool IsTaken { get; set; } = true;

        /// <summary>The holder has sent something: the others are silent for longer.</summary>
        public void Speak() => Work(0);

        /// <summary>Keeps the place until as many tasks have ended as have started.</summary>
        /// <param name="begun">1 = a task starts, -1 = one has ended.</param>
        public void Work(int begun)
        {
            lock (all._gate)
            {
                _works += begun;
                all._silent.Remove(this);
                if (_works == 0 && IsTaken)
                {
                    all._silent.Add(this);
                }
            }
        }

        public void Dispose()
        {
            lock (all._gate)
            {
                all.Free(this);
            }
        }
    }
}

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <param name="PendingBytes">The part of the memory that is a first estimate, which can be several times too high.</param>
internal readonly record struct UserUsage(double Cores, long MemoryBytes, long PendingBytes = 0)
{
    private const double MaxPendingShare = 0.1;

    public bool IsMemoryKnown => PendingBytes <= MaxPendingShare * MemoryBytes;

    public static UserUsage operator +(UserUsage left, UserUsage right) =>
        new(left.Cores + right.Cores, left.MemoryBytes + right.MemoryBytes, left.PendingBytes + right.PendingBytes);
}

/// <summary>Sums the programs of each user, and selects the people who have their own series. A node without people has none.</summary>
internal sealed class UserSelector
{
    public const int MaxPeople = 16;

    private const int AbsentRetentionSeconds = 3600;

    /// <summary>A person needs this multiple of another's share to displace them, so that similar people do not take turns.</summary>
    private const double DisplacementFactor = 2;

    /// <summary>Shares are relative to at least these totals, so that the noise of an idle node displaces nobody.</summary>
    private static readonly UserUsage MinTotal = new(1, 1L << 30);

    /// <summary>Smaller programs are not worth measuring, and count with their shared pages.</summary>
    private const long MinMeasuredBytes = 32 << 20;

    private readonly Dictionary<string, long> _lastSeenByFollowed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, UserUsage> _usageByUser = new(StringComparer.Ordinal);

    /// <summary>Returns the usage as of the last update. It is zero for a user without processes.</summary>
    public UserUsage GetUsage(string user) => _usageByUser.GetValueOrDefault(user);

    /// <summary>Returns the users that have series, in column order.</summary>
    /// <param name="alerting">The users whose series have an open alert.</param>
    /// <param name="now">The monotonic time in seconds.</param>
    public List<string> Update(ProgramReadings readings, IEnumerable<string> alerting, long now, bool mayDisplace)
    {
        _usageByUser.Clear();
        if (_lastSeenByFollowed.Count == 0 && !alerting.Any() && readings.All.All(program => program.Id.User.Length == 0))
        {
            return [];
        }

        foreach (var (id, cores, bytes) in readings.All)
        {
            var memory = (bytes >= MinMeasuredBytes ? readings.MeasureMemory(id) : null) ?? new ProgramMemory(bytes ?? 0);
            var pendingBytes = memory.Accuracy == MemoryAccuracy.Pending ? memory.Bytes : 0;
            Add(id.User.Length == 0 ? UserMetrics.SystemAccounts : id.User, new UserUsage(cores, memory.Bytes, pendingBytes));
        }

        var people = _usageByUser.Keys.Where(user => user is not (UserMetrics.SystemAccounts or UserMetrics.OtherPeople)).ToList();
        Follow(people, now, mayDisplace);
        SortedSet<string> names = new(_lastSeenByFollowed.Keys.Concat(alerting), StringComparer.Ordinal)
        {
            UserMetrics.SystemAccounts,
            UserMetrics.OtherPeople,
        };
        foreach (var person in people.Where(person => !names.Contains(person)))
        {
            Add(UserMetrics.OtherPeople, _usageByUser[person]);
        }

        return [.. names];
    }

    private void Add(string user, UserUsage usage) => _usageByUser[user] = GetUsage(user) + usage;

    private void Follow(List<string> people, long now, bool mayDisplace)
    {
        foreach (var (person, lastSeen) in _lastSeenByFollowed.ToList())
        {
            if (_usageByUser.ContainsKey(person))
            {
                _lastSeenByFollowed[person] = now;
            }
            else if (now - lastSeen >= AbsentRetentionSeconds)
            {
                _lastSeenByFollowed.Remove(person);
            }
        }

        var total = people.Aggregate(MinTotal, (sum, person) => sum + GetUsage(person));
        foreach (var person in people.Except(_lastSeenByFollowed.Keys).OrderByDescending(GetShare).ToList())
        {
            if (_lastSeenByFollowed.Count == MaxPeople)
            {
                var smallest = _lastSeenByFollowed.Keys.MinBy(GetShare)!;
                if (!mayDisplace || GetShare(person) <= DisplacementFactor * GetShare(smallest))
                {
                    return;
                }

                _lastSeenByFollowed.Remove(smallest);
            }

            _lastSeenByFollowed[person] = now;
        }

        double GetShare(string person) =>
            Math.Max(GetUsage(person).Cores / total.Cores, (double)GetUsage(person).MemoryBytes / total.MemoryBytes);
    }
}

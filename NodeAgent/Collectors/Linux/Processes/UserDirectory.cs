using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <param name="Name">The name of the account, or its number if it has none.</param>
/// <param name="IsPending">Whether the name is still being looked up.</param>
internal sealed record Account(string Name, bool IsPerson, bool IsPending = false)
{
    public static Account Unknown { get; } = new("", IsPerson: false);

    /// <summary>Gets the value of <see cref="Programs.ProgramId.User"/>.</summary>
    public string Owner { get; } = !IsPerson ? "" : IsPending ? UserMetrics.OtherPeople : Name;
}

/// <summary>
/// Resolves user IDs without waiting for a directory service. Local accounts come from passwd(5), and the others from NSS on a background
/// thread. This class is thread-safe.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="lookUp">Returns the name and shell of an account, and can block. It is null if NSS does not describe the host.</param>
internal sealed class UserDirectory(string root, TimeProvider time, Func<uint, (string Name, string Shell)?>? lookUp)
{
    private const int MaxNameLength = 48;

    // Debian and systemd assign these IDs to nobody, libvirt, Ceph and dynamic service users. Large directories also have people there.
    private const uint FirstReservedId = 60_001;
    private const uint LastReservedId = 65_535;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LookupLifetime = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<uint, Entry> _entries = new();
    private readonly ConcurrentDictionary<uint, Account> _containerAccounts = new();
    private readonly Lock _lock = new();
    private readonly Queue<uint> _lookups = new();
    private bool _isLookingUp;
    private long? _refreshedAt;
    private uint? _firstPersonId;

    public Account Get(ProcessIdentity process)
    {
        if (process.UserId is not { } id)
        {
            return Account.Unknown;
        }

        if (process.IsContainerAccount && id != 0)
        {
            return _containerAccounts.GetOrAdd(id, number => new Account($"{number}", IsPerson: false));
        }

        if (!_entries.TryGetValue(id, out var entry))
        {
            entry = Add(id);
        }

        entry.IsUsed = true;
        return entry.Account;
    }

    /// <summary>Forgets unused accounts and looks up the others again when they are due. Call it before each scan.</summary>
    public void Refresh()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_refreshedAt ??= time.GetTimestamp()) < RefreshInterval)
            {
                return;
            }

            _refreshedAt = time.GetTimestamp();
            _containerAccounts.Clear();
            foreach (var (id, entry) in _entries)
            {
                var age = time.GetElapsedTime(entry.RequestedAt);
                if (entry.Account.IsPending && age >= RefreshInterval)
                {
                    entry.Account = CreateAccount(id, null);
                }

                if (age >= LookupLifetime && !entry.IsUsed)
                {
                    _entries.TryRemove(id, out _);
                }
                else if (age >= LookupLifetime)
                {
                    Resolve(id, entry);
                }
            }
        }
    }

    private Entry Add(uint id)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(id, out var entry))
            {
                var unnamed = CreateAccount(id, null);
                entry = new Entry(new Account(unnamed.Name, unnamed.IsPerson, IsPending: lookUp is not null));
                Resolve(id, entry);
                _entries[id] = entry;
            }

            return entry;
        }
    }

    private void Resolve(uint id, Entry entry)
    {
        entry.RequestedAt = time.GetTimestamp();
        entry.IsUsed = false;
        if (FindLocal(id) is { } local)
        {
            entry.Account = CreateAccount(id, local);
        }
        else if (lookUp is not null && !_lookups.Contains(id))
        {
            _lookups.Enqueue(id);
            if (!_isLookingUp)
            {
                _isLookingUp = true;
                new Thread(RunLookups) { IsBackground = true, Name = "user names" }.Start();
            }
        }
    }

    private void RunLookups()
    {
        while (TakeLookup() is { } id)
        {
            var found = lookUp!(id);
            lock (_lock)
            {
                // An account keeps its name while the directory is unavailable, so that its series continue.
                if (_entries.TryGetValue(id, out var entry) && (found is not null || entry.Account.IsPending))
                {
                    entry.Account = CreateAccount(id, found);
                }
            }
        }
    }

    private uint? TakeLookup()
    {
        lock (_lock)
        {
            _isLookingUp = _lookups.TryDequeue(out var id);
            return _isLookingUp ? id : null;
        }
    }

    /// <summary>A line is NAME:PASSWORD:UID:GID:COMMENT:HOME:SHELL.</summary>
    private (string Name, string Shell)? FindLocal(uint id)
    {
        var number = $"{id}";
        var line = ReadLines("passwd").Find(line => line.Contains($":{number}:", StringComparison.Ordinal) && line.Split(':')[2] == number);
        return line?.Split(':') is [var name, .., var shell] ? (name, shell) : null;
    }

    private Account CreateAccount(uint id, (string Name, string Shell)? found)
    {
        var canLogIn = found is { Shell: var shell } && Path.GetFileName(shell) is not ("nologin" or "false");
        var isPerson = id >= (_firstPersonId ??= ReadFirstPersonId()) && (id is < FirstReservedId or > LastReservedId || canLogIn);
        var name = found is { Name.Length: > 0 } account ? NameSanitizer.Sanitize(account.Name, MaxNameLength) : $"{id}";
        return new Account(ProgramMetrics.GetProgramName(name), isPerson && name != "nobody");
    }

    /// <summary>See login.defs(5).</summary>
    private uint ReadFirstPersonId()
    {
        foreach (var line in ReadLines("login.defs"))
        {
            if (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is ["UID_MIN", var text] && uint.TryParse(text, out var id))
            {
                return Math.Max(1, id);
            }
        }

        return 1000;
    }

    private List<string> ReadLines(string file) =>
        [.. Encoding.UTF8.GetString(ProcessFileRead.ReadAll($"{root}/etc/{file}") ?? []).Split('\n')];

    private sealed class Entry(Account account)
    {
        public Account Account { get; set; } = account;

        public long RequestedAt { get; set; }

        public bool IsUsed { get; set; }
    }
}

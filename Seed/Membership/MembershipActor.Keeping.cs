namespace ClusterMonitor.Seed.Membership;

// How it goes with writing, and when a seed was watching.
internal sealed partial class MembershipActor
{
    private bool _wasTroubled;

    private static QueryRefused NotNow() =>
        new() { Text = "the journal of availability is not available: the reason is in the seed's log, and the seed retries" };

    private void Ready(ReadyQuery query) => Sender.Tell(new JournalWritable(Trouble is null && HasWriter), Self);

    /// <inheritdoc/>
    protected override void CaughtUp() => Watched(started: false, then: null);

    /// <inheritdoc/>
    protected override void Told(string? trouble)
    {
        if (trouble is not null)
        {
            _log.Error("Availability is not written down: {Trouble}", trouble);
        }
        else if (_wasTroubled)
        {
            _log.Info("Availability is written down again");
        }

        if (trouble is not null || _wasTroubled)
        {
            _needs.Nodes.Tell(new JournalWritable(trouble is null), Self);
        }

        _wasTroubled = trouble is not null;
        _needs.Fleet.Tell(
            new WarningRaised(SeedPaths.Membership, trouble is null ? "" : "availability is not written down: " + trouble), Self);
        _outcome(trouble);
    }

    private void Watched(bool started, Action? then)
    {
        var watched = new SeedWatched
        {
            TimeMs = Now.WallMs,
            SeedIncarnation = _settings.SeedIncarnation,
            Started = started,
            DepartureCutoffMs = Book.DepartureCutoffMs(Now.WallMs),
        };
        Book.Apply(watched);

        // While nothing can be written, one waiting event is as good as many.
        if (HasWriter)
        {
            Commit([watched], then);
        }
    }
}

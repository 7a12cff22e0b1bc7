namespace ClusterMonitor.Seed.Care;

/// <summary>Watches the seed's database. If it is deleted, saves it, and reports the remedy to the log and the dashboards.</summary>
internal sealed class DatabaseWatch : ReceiveActor, IWithTimers
{
    public static readonly TimeSpan Every = TimeSpan.FromSeconds(20);

    private const string Source = "database";

    private readonly DeletedDatabaseRecovery _database;
    private readonly DataFolder _folder;
    private readonly ICanTell _fleet;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private bool _saidUnreadable;

    public DatabaseWatch(DeletedDatabaseRecovery database, DataFolder folder, ICanTell fleet, TimeSpan every)
    {
        _database = database;
        _folder = folder;
        _fleet = fleet;
        Receive<Look>(_ => OnLook(every));
        Receive<Saved>(saved => Say($"what it held is saved in {saved.File}. Stop the seed, {Remedy(folder, saved.File)}"));
        Receive<NotSaved>(failed =>
        {
            Say($"{failed.Why}. Make room or give write permission there; until then all that the seed knows is lost when it stops");
            LookIn(every);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static string Remedy(DataFolder folder, string file) =>
        $"run `Seed restore {ShellQuoting.Of(file)} {folder.Option}`, and start the seed again";

    protected override void PreStart() => Self.Tell(default(Look));

    private void OnLook(TimeSpan every)
    {
        if (!_database.IsLost)
        {
            Remember();
            new DiskReserve(_folder.Seed).Refill();
            LookIn(every);
            return;
        }

        // A large one takes minutes.
        Say("it is being saved");
        var database = _database;
        Task.Run(() => new Saved(database.Save())).PipeTo(Self, Self, failure: e => new NotSaved(e.Message));
    }

    private void Remember()
    {
        try
        {
            _database.RememberFiles();
        }
        catch (UnauthorizedAccessException e) when (!_saidUnreadable)
        {
            _saidUnreadable = true;
            _log.Warning("If somebody deleted the folder {Folder}, its keys could not be saved: {Why}", _folder.Path, e.Message);
        }
        catch (UnauthorizedAccessException)
        {
            // Already reported.
        }
    }

    private void LookIn(TimeSpan time) => Timers.StartSingleTimer(Source, default(Look), time);

    private void Say(string what)
    {
        _log.Error("The database {File} was deleted or moved while the seed runs: {Remedy}", _database.File, what);
        _fleet.Tell(
            new WarningRaised(Source, $"the database {_database.File} was deleted or moved while the seed runs: {what}"), Self);
    }

    private readonly record struct Look;

    private sealed record Saved(string File);

    private sealed record NotSaved(string Why);
}

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>Loads the <see cref="UnconfirmedAccess"/>, and reports it as a seed problem until a command confirms it.</summary>
internal sealed class UnconfirmedAccessService(AccountStore accounts, DataFolder folder, SeedProblemRegistry problems, TimeProvider time)
    : PollingService("restored access check", PollInterval, problems, time)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        accounts.Unconfirmed = UnconfirmedAccess.All;
        Loop.RunOnce(Load);

        // A restore requires a stopped seed, so the file cannot appear later.
        return accounts.Unconfirmed.IsEmpty ? Task.CompletedTask : base.StartAsync(cancellationToken);
    }

    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        Load();
        return Task.CompletedTask;
    }

    private void Load()
    {
        string problem;
        try
        {
            accounts.Unconfirmed = UnconfirmedAccess.Read(folder);
            problem = accounts.Unconfirmed.IsEmpty ? "" : UnconfirmedAccess.Message;
        }
        catch (UserError e)
        {
            problem = e.Message;
        }

        Problems.SetAndLog(SeedProblemKind.General, "restored access", problem);
    }
}

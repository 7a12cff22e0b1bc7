using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>Logs a setup link for creating the first admin whenever no admin exists.</summary>
/// <param name="getExternalUrl">Returns the shared address of the web UI, or an empty string if there is none.</param>
internal sealed class FirstAdminService(
    AccountStore accounts,
    Func<string?> getListeningUrl,
    Func<string> getExternalUrl,
    string seedName,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<FirstAdminService> logger)
    : PollingService("admin setup link", PollInterval, problems, time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LinkLifetime = TimeSpan.FromDays(1);

    private string _lastError = "";
    private string _linkHash = "";
    private volatile string _link = "";

    /// <summary>Gets the current setup link, or an empty string if there is none. Never send this link to a remote peer.</summary>
    public string Link => _link;

    protected override async Task PollAsync(CancellationToken stoppingToken)
    {
        try
        {
            // Use WaitAsync so that shutdown is not blocked by database calls, which cannot be canceled.
            await Task.Run(Poll, stoppingToken).WaitAsync(stoppingToken).ConfigureAwait(false);
            _lastError = "";
        }
        catch (UserError e)
        {
            if (e.Message != _lastError)
            {
                _lastError = e.Message;
                logger.LogWarning("Failed to update the admin setup link: {Error}", e.Message);
            }
        }
    }

    private void Poll()
    {
        // Wait for the initial sync because a newly joined seed has not received the existing admins yet.
        if (!accounts.Store.IsSynchronized)
        {
            return;
        }

        var now = Time.GetUtcNow();
        var snapshot = accounts.Current;
        var links = snapshot.Invitations.Values.OfType<SetupInvitation>().ToList();
        if (snapshot.HasAdmin(now))
        {
            _link = "";

            // Delete old links so that they do not become valid again if the last admin is removed.
            accounts.Store.UpdateEventually(seedName, links.Select(link => link.ToDeletion()));
        }
        else if (snapshot.FindInvitation(_linkHash, now) is null && getListeningUrl() is { } localUrl)
        {
            var baseUrl = getExternalUrl() is { Length: > 0 } externalUrl ? externalUrl : localUrl;
            var secret = Secrets.Generate();
            var link = new SetupInvitation(Secrets.Hash(secret), now + LinkLifetime, seedName);
            accounts.Update(seedName, _ => [.. links.Where(old => old.Seed == seedName).Select(old => old.ToDeletion()), link.ToChange()]);
            _linkHash = link.Hash;
            _link = $"{baseUrl}signin?k={secret}";
            logger.LogInformation("No admin exists. To create one, open {Link} within 24 hours", Link);
        }
    }
}

using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Pushes;

/// <summary>Handles <see cref="PushUrlQuery"/> requests.</summary>
internal sealed class PushUrlHandler(ConfigStore store, TimeProvider time)
{
    public const string Route = "api/push/";

    /// <summary>The leader assigns the URL of a new check at its next tick, and another seed learns of it up to a second later.</summary>
    private const int MaxAttempts = 30;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets a function that returns the <see cref="PushUrl.PublicKeyPin"/> for the URL of the web UI.</summary>
    public Func<string, string> GetPublicKeyPin { get; init; } = _ => "";

    /// <param name="getBaseUrl">Returns the URL of the web UI, with a trailing slash.</param>
    public async Task<IMessage> HandleAsync(PushUrlQuery query, Caller caller, Func<string> getBaseUrl)
    {
        if (!caller.Has(Permission.Configure))
        {
            return new PushUrl();
        }

        var baseUrl = getBaseUrl();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var found = store.Current.Find<PushRegistration>(PushEntries.Registrations, query.Check);
            if (found is { State: not PushRegistrationState.Removed })
            {
                if (query.Replace)
                {
                    found = found with { Token = PushRegistration.GenerateToken() };
                    store.Update(caller.Name, _ => [PushEntries.CreateChange(PushEntries.Registrations, query.Check, found)]);
                }

                return new PushUrl { Url = baseUrl + Route + found.Token, PublicKeyPin = GetPublicKeyPin(baseUrl) };
            }

            await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        }

        return new QueryRefused
        {
            Reason = QueryRefusal.NotFound,
            Text = $"{FreeTextTruncator.Truncate(query.Check)} has no push URL; it must be a push check that has been active",
        };
    }
}

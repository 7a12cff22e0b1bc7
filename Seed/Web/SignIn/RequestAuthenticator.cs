using System.Net.Http.Headers;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>
/// A request feature that returns the caller's current scope, or null if the caller is unscoped or the credential is no longer valid.
/// </summary>
internal delegate ControlPlane.Auth.Scope? CurrentScopeReader();

/// <summary>
/// Authenticates requests against the cached accounts. The database is queried only for unknown secrets, which a CLI command or another
/// seed may have just created. Concurrent requests share a single rate-limited query.
/// </summary>
internal sealed class RequestAuthenticator(AccountStore accounts, TimeProvider time, ILogger logger)
{
    private const int MaxSecretLength = 99;

    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task? _nextRefresh;
    private Task _cooldown = Task.CompletedTask;

    public bool HasAdmin => accounts.Current.HasAdmin(time.GetUtcNow());

    /// <summary>Gets the reason why valid credentials may currently be refused, or null if there is none.</summary>
    public string? RestoreNotice => accounts.Unconfirmed.IsEmpty ? null : UnconfirmedAccess.Message;

    /// <summary>Returns the credential in the <c>Authorization: Bearer</c> header or a session cookie, or null if there is none.</summary>
    public ValueTask<Credential?> AuthenticateAsync(HttpRequest request)
    {
        var secrets = SessionCookies.Read(request).Select(cookie => cookie.Secret);
        if (GetToken(request) is { } token)
        {
            // An authenticating proxy may add its own bearer token to browser requests, so cookies are checked as well.
            secrets = secrets.Prepend(token);
        }

        return FindAsync(secrets, static (snapshot, hash, now) => snapshot.FindCredential(hash, now));
    }

    /// <summary>Like <see cref="AuthenticateAsync"/>, but ignores the Authorization header.</summary>
    public ValueTask<Credential?> AuthenticateCookieAsync(HttpRequest request) => FindAsync(
        SessionCookies.Read(request).Select(cookie => cookie.Secret), static (snapshot, hash, now) => snapshot.FindCredential(hash, now));

    public ValueTask<Invitation?> FindInvitationAsync(string secret) =>
        FindAsync([secret], static (snapshot, hash, now) => snapshot.FindInvitation(hash, now));

    public ValueTask<SignInChallenge?> FindChallengeAsync(string secret) =>
        FindAsync([secret], static (snapshot, hash, now) => snapshot.FindChallenge(hash, now));

    public ValueTask<WallLink?> FindWallLinkAsync(string secret) =>
        FindAsync([secret], static (snapshot, hash, _) => snapshot.WallLinks.Find(hash));

    /// <summary>Returns the caller with its current permissions and scope, or null if the credential is no longer valid.</summary>
    public Caller? FindCurrentCaller(Credential credential) => accounts.Current.FindCredential(credential.Hash, time.GetUtcNow())?.Caller;

    /// <summary>Returns true if the credential of a long-running request is still valid and has the same rights.</summary>
    public bool IsUnchanged(HttpContext context)
    {
        var original = context.Features.GetRequiredFeature<Credential>();
        return FindCurrentCaller(original) is { } caller
            && caller.Permissions == original.Caller.Permissions
            && AreEqual(caller.Scope, original.Caller.Scope);

        static bool AreEqual(ControlPlane.Auth.Scope? left, ControlPlane.Auth.Scope? right) => left is null || right is null
            ? ReferenceEquals(left, right)
            : left.Nodes.SequenceEqual(right.Nodes) && left.Checks.SequenceEqual(right.Checks);
    }

    /// <summary>Reads the latest changes from the database, with a short timeout.</summary>
    public async Task RefreshAsync() =>
        await ScheduleRefresh().WaitAsync(RefreshTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>
    /// Many Prometheus clients only support basic authentication. It is limited to that read-only API, because browsers remember the
    /// password and also send it with cross-site requests.
    /// </summary>
    private static string? GetToken(HttpRequest request)
    {
        if (!AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var authorization))
        {
            return null;
        }

        if (authorization.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            return authorization.Parameter;
        }

        return authorization.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Endpoints.PrometheusEndpoints.Handles(request)
            && authorization.Parameter is { } encoded && System.Buffers.Text.Base64.IsValid(encoded)
            && Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2) is [_, var password]
            ? password
            : null;
    }

    private async ValueTask<T?> FindAsync<T>(IEnumerable<string> secrets, Func<AccountSnapshot, string, DateTimeOffset, T?> find)
        where T : class
    {
        var hashes = secrets.Where(secret => secret.Length is > 0 and <= MaxSecretLength).Select(Secrets.Hash).ToList();
        if (Find() is var cached && (cached is not null || hashes.Count == 0))
        {
            return cached;
        }

        await RefreshAsync().ConfigureAwait(false);
        return Find();

        T? Find() => hashes.Where(hash => !accounts.Unconfirmed.Contains(hash))
            .Select(hash => find(accounts.Current, hash, time.GetUtcNow()))
            .FirstOrDefault(value => value is not null && !HasUnconfirmedUser(value));
    }

    private bool HasUnconfirmedUser(object credential) => credential switch
    {
        Credential { User: { } user } => accounts.Unconfirmed.Contains(user.Id),
        SignInChallenge challenge => accounts.Unconfirmed.Contains(challenge.UserId),
        _ => false,
    };

    /// <summary>Schedules a new refresh instead of joining one in progress, which could miss a newly created secret.</summary>
    private Task ScheduleRefresh()
    {
        lock (_lock)
        {
            if (_nextRefresh is null)
            {
                _nextRefresh = RefreshAfterAsync(_cooldown);
                _cooldown = CoolDownAfterAsync(_nextRefresh);
            }

            return _nextRefresh;
        }
    }

    private async Task RefreshAfterAsync(Task cooldown)
    {
        await cooldown.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _nextRefresh = null;
        }

        try
        {
            accounts.Store.Refresh();
        }
        catch (DatabaseUnavailableError e)
        {
            // Log at debug level because the periodic refresh already logs a warning for the outage.
            logger.LogDebug("Failed to look up an unknown secret: {Error}", e.Message);
        }
    }

    private async Task CoolDownAfterAsync(Task refresh)
    {
        await refresh.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(MinRefreshInterval, time).ConfigureAwait(false);
    }
}

using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>Exchanges a join token for the agent's certificate and saves the result in the agent directory.</summary>
internal sealed class AgentEnroller(AgentOptions options, AgentIdentity identity, ProgramContext context, Action<string> logWarning)
{
    public const string TokenFileName = "fleet-token";

    /// <summary>Exceeds the disk blocks of all files that a join writes.</summary>
    private const int RequiredFreeBytes = 64 << 10;

    private static readonly TimeSpan MaxTransientRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);

    /// <summary>How long a join without <c>--wait</c> retries transient rejections.</summary>
    private static readonly TimeSpan TransientTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Keeps restarts below the start rate limit of systemd if the token file stays unreadable.</summary>
    private static readonly TimeSpan AccessDeniedTimeout = TimeSpan.FromSeconds(30);

    private readonly CertificateFiles _files = options.Data.GetJoinedAgentCertificate(options.Name);

    public bool IsEnrollmentRequired => options.Token is not null && PathProbe.GetKind(_files.Certificate) == PathKind.Missing;

    /// <summary>The systemd unit makes a file named <c>token</c> readable, but only before it starts the agent.</summary>
    private bool CanRestartGrantAccess =>
        context.Environment.ContainsKey("NOTIFY_SOCKET") && Path.GetFileName(options.Token?.FilePath) == "token";

    /// <summary>Determines whether a rejection can be resolved by enrolling again.</summary>
    public bool ShouldEnrollAgain(LinkRejectedException rejection)
    {
        if (options.Token is null)
        {
            return false;
        }

        using var certificate = LocalCertificateFile.TryRead(_files);
        return rejection.IsRetired || certificate?.NotAfter.ToUniversalTime() < context.Time.GetUtcNow().UtcDateTime;
    }

    /// <param name="wait">Whether to retry after any error until canceled.</param>
    /// <returns>False if the agent already has a valid certificate.</returns>
    /// <exception cref="UserError">The join failed and <paramref name="wait"/> is false, or a restart is required.</exception>
    public async Task<bool> EnrollAsync(bool wait, CancellationToken cancellationToken)
    {
        var startTimestamp = context.Time.GetTimestamp();
        var loggedErrors = new string?[options.Seeds.Count];
        for (var attempt = 0; ; attempt++)
        {
            var index = attempt % options.Seeds.Count;
            try
            {
                return await EnrollOnceAsync(options.Seeds[index], followRedirect: wait, cancellationToken).ConfigureAwait(false);
            }
            catch (SecretException e) when (
                e.IsAccessDenied && CanRestartGrantAccess && context.Time.GetElapsedTime(startTimestamp) > AccessDeniedTimeout)
            {
                throw new UserError($"{e.Message}; restarting the service; if the error persists, grant the agent's user read access", e);
            }
            catch (Exception e) when (e is UserError or SecretException)
            {
                var rejection = (e.InnerException as EnrollmentRejectedException)?.Response;
                if (!wait && (rejection is not { Transient: true } || context.Time.GetElapsedTime(startTimestamp) > TransientTimeout))
                {
                    throw;
                }

                if (loggedErrors[index] != e.Message)
                {
                    loggedErrors[index] = e.Message;
                    logWarning($"{e.Message}; retrying");
                }

                // Jitter spreads out hosts that boot at the same time.
                var maxDelay = rejection is { Transient: false } ? MaxRetryDelay : MaxTransientRetryDelay;
                var backoff = new ExponentialBackoff(TimeSpan.FromSeconds(1), maxDelay);
                var delay = backoff.GetDelay(attempt + 1) * (1 + context.Random.NextDouble()) / 2;
                await Task.Delay(delay, context.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> EnrollOnceAsync(HostPort seed, bool followRedirect, CancellationToken cancellationToken)
    {
        if (IsEnrollmentRequired)
        {
            options.VerifyHostName(Environment.MachineName);
        }

        // The token is read on each attempt, so that it can be provided or rotated without a restart.
        var secret = options.Token!;
        if (!JoinToken.TryParse(secret.Read(name => context.Environment.GetValueOrDefault(name), "agent"), out var token, out _))
        {
            throw new UserError($"{secret.Reference} must contain one complete join token (cm1.*) and nothing else");
        }

        EnsureFreeSpace();
        using var certificate = LocalCertificateFile.TryRead(_files);
        var request = new EnrollmentOptions(seed, token, options.Name, identity.NodeId, AkkaConfig.AgentRole)
        {
            AcceptsNodeId = true,
            PreviousCertificate = IsForCluster(certificate, token) ? certificate : null,
        };
        try
        {
            using var credentials = await RequestCertificateAsync(request, followRedirect, cancellationToken).ConfigureAwait(false);
            Save(credentials, token);
            return true;
        }
        catch (UserError e) when (e.InnerException is EnrollmentRejectedException { Response.AlreadyJoined: true })
        {
            return false;
        }
    }

    /// <summary>A certificate that cannot be saved would still use up the token and the node name.</summary>
    private void EnsureFreeSpace()
    {
        var directory = options.Data.GetAgentDirectory(options.Name);
        var probe = Path.Combine(directory, ".probe");
        try
        {
            FileModes.WriteAtomically(probe, new byte[RequiredFreeBytes], FileModes.OwnerFile);
            File.Delete(probe);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(directory, "write to", e);
        }
    }

    private bool IsForCluster(X509Certificate2? certificate, JoinToken token) =>
        certificate is not null && CertificateNames.GetName(certificate) == options.Name
            && LocalCertificateFile.IsValidForCluster(_files, token.Fingerprint, certificate.NotBefore);

    private async Task<EnrollmentCredentials> RequestCertificateAsync(
        EnrollmentOptions request, bool followRedirect, CancellationToken cancellationToken)
    {
        try
        {
            return await EnrollmentClient.RunAsync(request, context.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (UserError e) when (e.InnerException is EnrollmentRejectedException { Response.IssuerAddress: { Length: > 0 } address }
            && followRedirect && HostPort.TryParse(address, AgentOptions.DefaultSeedPort, out var issuer, out _))
        {
            return await EnrollmentClient.RunAsync(request with { Seed = issuer }, context.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private void Save(EnrollmentCredentials credentials, JoinToken token)
    {
        var directory = options.Data.GetAgentDirectory(options.Name);
        try
        {
            if (credentials.IsReplacement)
            {
                // Buffered samples could overlap those of the replaced host.
                File.Delete(Path.Combine(directory, OutboxFile.FileName));
                identity.Adopt(directory, CertificateNames.GetNodeId(CertificateNames.GetUri(credentials.Certificate)), context.Random);
            }

            var tokenPath = Path.Combine(directory, TokenFileName);
            if (credentials.IsFleetToken && options.Settings.GetOptionalString(AgentOptions.TokenKey) is null)
            {
                FileModes.WriteAtomically(tokenPath, Encoding.ASCII.GetBytes(token.ToSecretString()), FileModes.OwnerFile);
            }
            else
            {
                File.Delete(tokenPath);
            }

            if (options.ClonedFrom is { } original)
            {
                SavedJoinSettings.WriteClonedFrom(options.Data, options.Name, original);
            }

            new SavedJoinSettings(options.Seeds, options.SavedLabels).Write(options.Data, options.Name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(directory, "write to", e);
        }

        options.Fingerprint?.Write(directory);
        LocalCertificateFile.Write(_files, credentials.Certificate, credentials.Key, credentials.CaCertificate, FileModes.OwnerFile);
    }
}

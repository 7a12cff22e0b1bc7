using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>Options for <see cref="CertificateRenewalActor"/>.</summary>
/// <param name="Files">The certificate files that the actor system was started with.</param>
/// <param name="Mode">The permissions of the file that contains the private key.</param>
public sealed record RenewalOptions(CertificateFiles Files, UnixFileMode Mode, IReadOnlyList<HostPort> Seeds, TimeProvider Time)
{
    /// <summary>The name of the seed's enrollment actor under <c>/user</c>.</summary>
    public const string EnrollmentActorName = "enrolment";

    public TimeSpan InitialDelay { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Gets the delay between renewal attempts.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>
/// Renews the certificate when a third of its lifetime remains. Renewal uses a new key and the existing link. Open links keep using the
/// old certificate.
/// </summary>
public sealed class CertificateRenewalActor : ReceiveActor, IWithTimers
{
    private readonly RenewalOptions _options;
    private readonly Action _onRenewed;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private LocalPrivateKey? _key;
    private int _attempts;

    public CertificateRenewalActor(RenewalOptions options, Action onRenewed)
    {
        _options = options;
        _onRenewed = onRenewed;
        Receive<CheckExpiry>(_ => RenewIfDue());
        Receive<CertificateIssued>(HandleCertificateIssued);
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => ScheduleCheck(_options.InitialDelay);

    protected override void PostStop() => _key?.Dispose();

    private void ScheduleCheck(TimeSpan delay) => Timers.StartSingleTimer("check-expiry", new CheckExpiry(), delay);

    private void RenewIfDue()
    {
        using var current = LocalCertificateFile.TryRead(_options.Files);
        if (current is null || !LocalCertificateFile.IsRenewalDue(current, _options.Time.GetUtcNow()))
        {
            ScheduleCheck(_options.CheckInterval);
            return;
        }

        _key ??= LinkCryptoProvider.Default.CreateKey();
        var request = new CertificateRenewalRequest
        {
            CertificateRequest = ByteString.CopyFrom(_key.CreateSigningRequest(CertificateNames.GetName(current) ?? "")),
        };
        var seed = _options.Seeds[_attempts++ % _options.Seeds.Count];
        Context.ActorSelection(SeedActorPaths.GetPath(Context.System, seed, RenewalOptions.EnrollmentActorName)).Tell(request, Self);
        ScheduleCheck(_options.RetryInterval);
    }

    private void HandleCertificateIssued(CertificateIssued issued)
    {
        if (_key is null)
        {
            return;
        }

        if (issued.Refusal.Length > 0)
        {
            _log.Warning("The seed rejected the certificate renewal: {Refusal}", issued.Refusal);
            return;
        }

        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(issued.Certificate.Span);
            using var caCertificate = X509CertificateLoader.LoadCertificate(issued.Authority.Span);
            LocalCertificateFile.Write(_options.Files, certificate, _key, caCertificate, _options.Mode);
            var expiresAt = certificate.NotAfter.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);
            _log.Info("Certificate renewed; valid until {Until}", expiresAt);
        }
        catch (Exception e) when (e is UserError or CryptographicException or ArgumentException)
        {
            _log.Error(e, "Failed to save the renewed certificate; will retry: {Error}", e.Message);
            return;
        }

        _key.Dispose();
        _key = null;
        ScheduleCheck(_options.CheckInterval);
        _onRenewed();
    }

    private sealed record CheckExpiry;
}

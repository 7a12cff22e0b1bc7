using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;
using Google.Protobuf;

namespace ClusterMonitor.Hosting;

/// <param name="Files">The certificate that the actor system was started with.</param>
/// <param name="Mode">Access rights of the file with the key.</param>
public sealed record RenewalOptions(CertificateFiles Files, UnixFileMode Mode, IReadOnlyList<HostPort> Seeds, TimeProvider Time)
{
    /// <summary>Name of the seed's registrar under <c>/user</c>.</summary>
    public const string DoorName = "enrolment";

    public TimeSpan FirstLook { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan Every { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Between two attempts while it is due.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>
/// Gets a new certificate, for a new key, over the link that the old one still opens, once a third of its life is left.
/// The actor system continues with the old one; its owner decides when to restart.
/// </summary>
public sealed class CertificateRenewal : ReceiveActor, IWithTimers
{
    private readonly RenewalOptions _plan;
    private readonly Action _renewed;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private LocalPrivateKey? _key;
    private int _attempts;

    public CertificateRenewal(RenewalOptions plan, Action renewed)
    {
        _plan = plan;
        _renewed = renewed;
        Receive<Look>(_ => LookAtDates());
        Receive<CertificateIssued>(Issued);
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => LookIn(_plan.FirstLook);

    protected override void PostStop() => _key?.Dispose();

    private void LookIn(TimeSpan delay) => Timers.StartSingleTimer("look", new Look(), delay);

    private void LookAtDates()
    {
        using var held = LocalCertificateFile.TryRead(_plan.Files);
        if (held is null || !LocalCertificateFile.IsDue(held, _plan.Time.GetUtcNow()))
        {
            LookIn(_plan.Every);
            return;
        }

        _key ??= LinkSecurity.OfThisSystem.NewKey();
        var wanted = new CertificateWanted
        {
            CertificateRequest = ByteString.CopyFrom(_key.Request(CertificateNames.Name(held) ?? "")),
        };
        var seed = _plan.Seeds[_attempts++ % _plan.Seeds.Count];
        Context.ActorSelection(SeedActorPaths.Of(Context.System, seed, RenewalOptions.DoorName)).Tell(wanted, Self);
        LookIn(_plan.Retry);
    }

    private void Issued(CertificateIssued issued)
    {
        if (_key is null)
        {
            return;
        }

        if (issued.Refusal.Length > 0)
        {
            _log.Warning("The seed does not renew this program's certificate: {Refusal}", issued.Refusal);
            return;
        }

        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(issued.Certificate.Span);
            using var authority = X509CertificateLoader.LoadCertificate(issued.Authority.Span);
            LocalCertificateFile.Write(_plan.Files, certificate, _key, authority, _plan.Mode);
            var until = certificate.NotAfter.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);
            _log.Info("The certificate of this program was renewed and is valid until {Until}", until);
        }
        catch (Exception e) when (e is UserError or CryptographicException or ArgumentException)
        {
            _log.Error(e, "The renewed certificate could not be kept, will try again: {Why}", e.Message);
            return;
        }

        _key.Dispose();
        _key = null;
        LookIn(_plan.Every);
        _renewed();
    }

    private sealed record Look;
}

using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Certificates.Expiry;

/// <summary>Periodically collects the warnings for the <c>seed-expiry</c> rule, and corrects token lifetimes.</summary>
/// <param name="webCertificatePath">The certificate of this seed's web UI, or null if it does not use TLS.</param>
internal sealed class ExpiryMonitor(
    Func<IEnumerable<CertificateEntry>> getCertificates,
    AccountStore accounts,
    ConfigStore store,
    string seedName,
    string? webCertificatePath,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<ExpiryMonitor> logger)
    : PollingService("expiry check", CheckInterval, problems, time)
{
    /// <summary>Each seed has its own web certificate, and reports it to the leader through an entry of this kind.</summary>
    private const string WebCertificateKind = "web-certificate-problems";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    private volatile IReadOnlyList<string> _warnings = [];

    public IReadOnlyList<string> Warnings => _warnings;

    protected override bool PollsImmediately => true;

    // Database calls cannot be canceled, so shutdown stops waiting for them instead.
    protected override Task PollAsync(CancellationToken stoppingToken) => Task.Run(Check, stoppingToken).WaitAsync(stoppingToken);

    private void Check()
    {
        var now = Time.GetUtcNow();
        CorrectTokenLifetimes();
        ReportWebCertificate(now);
        _warnings =
        [
            .. ConfigProblems.GetAll(store.Current, now.ToUnixTimeMilliseconds(), WebCertificateKind),
            .. ExpiryWarnings.ForApiTokens(accounts.Current, now),
            .. ExpiryWarnings.ForClusterCertificates(getCertificates(), now),
        ];
    }

    private void CorrectTokenLifetimes()
    {
        try
        {
            TokenLifetimeCorrector.Correct(accounts, store.Clock, seedName);
        }
        catch (UserError e)
        {
            logger.LogWarning("Failed to update API tokens after a clock correction: {Error}", e.Message);
        }
    }

    private void ReportWebCertificate(DateTimeOffset now)
    {
        var warning = GetWebCertificateWarning(now);
        if (ConfigProblems.GetChange(store.Current, seedName, warning, now.ToUnixTimeMilliseconds(), WebCertificateKind) is not { } change)
        {
            return;
        }

        try
        {
            store.Update(seedName, _ => [change]);
        }
        catch (UserError e)
        {
            logger.LogWarning("Failed to save the status of the web UI certificate: {Error}", e.Message);
        }
    }

    private string GetWebCertificateWarning(DateTimeOffset now)
    {
        if (webCertificatePath is null)
        {
            return "";
        }

        try
        {
            using var certificate = KeyFileHelper.Read(
                webCertificatePath, "replace it", path => X509Certificate2.CreateFromPem(File.ReadAllText(path)));
            return ExpiryWarnings.ForWebCertificate(certificate, webCertificatePath, now);
        }
        catch (UserError e)
        {
            return $"the web UI certificate cannot be reloaded: {e.Message}";
        }
    }
}

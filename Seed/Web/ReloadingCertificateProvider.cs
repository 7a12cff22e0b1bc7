using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Provides the TLS certificate of the web UI and reloads it when its files change, so that renewal does not require a restart.
/// </summary>
/// <param name="certificatePath">The path of a PEM file that contains the certificate and any intermediates.</param>
internal sealed class ReloadingCertificateProvider(string certificatePath, string keyPath)
{
    private readonly Lock _lock = new();
    private (FileStamp Certificate, FileStamp Key) _loadedStamps;
    private SslStreamCertificateContext? _current;

    /// <summary>Loads the certificate immediately so that configuration errors are reported at startup.</summary>
    /// <exception cref="UserError">The certificate or key cannot be read.</exception>
    public static ReloadingCertificateProvider Open(string certificatePath, string keyPath)
    {
        var instance = new ReloadingCertificateProvider(certificatePath, keyPath);
        try
        {
            instance.GetCurrent();
            return instance;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UserError(
                $"cannot load {certificatePath} and {keyPath} ({e.Message}); monitor.seed.web.certificate and "
                    + "monitor.seed.web.key must be a readable PEM certificate and its matching private key",
                e);
        }
    }

    /// <summary>Returns the most recent certificate that loaded successfully.</summary>
    /// <exception cref="IOException">
    /// No certificate has been loaded yet and the files cannot be read. Other load errors also propagate in this case.
    /// </exception>
    public SslStreamCertificateContext GetCurrent()
    {
        lock (_lock)
        {
            var stamps = (FileStamp.FromPath(certificatePath), FileStamp.FromPath(keyPath));
            if (_current is null || stamps != _loadedStamps)
            {
                try
                {
                    _current = Load();
                    _loadedStamps = stamps;
                }
                catch (Exception e) when (_current is not null && e is IOException or UnauthorizedAccessException or CryptographicException)
                {
                    // The files may be partially written. Keep the previous certificate and retry on the next connection.
                }
            }

            return _current!;
        }
    }

    private SslStreamCertificateContext Load()
    {
        var intermediates = new X509Certificate2Collection();
        intermediates.ImportFromPemFile(certificatePath);
        var certificate = X509Certificate2.CreateFromPemFile(certificatePath, keyPath);
        if (OperatingSystem.IsWindows())
        {
            // Schannel cannot use the ephemeral key of a PEM file. See https://github.com/dotnet/runtime/issues/23749.
            using var ephemeral = certificate;
            certificate = X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
        }

        return SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
    }
}

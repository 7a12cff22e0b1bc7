using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static ClusterMonitor.Seed.Alerting.Checks.Definitions.ExpectationReader;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Reads the TLS options of a check. Certificates and keys are PEM text, so that a check cannot read a file.</summary>
internal static class TlsOptionsReader
{
    private static readonly string[] Keys = ["min-days-valid", "tls-skip-verify", "tls-insecure", "tls-ca", "tls-cert", "tls-key"];

    /// <summary>Reads the options of a URL, or returns null if none is set.</summary>
    public static TlsOptions? ReadOptional(ConfigBlock fields) =>
        Array.Exists(Keys, fields.Contains) ? Read(fields, allowsClientCertificate: true) : null;

    public static TlsOptions ReadWithName(ConfigBlock fields, bool allowsClientCertificate)
    {
        var tls = Read(fields, allowsClientCertificate);
        tls.Name = ReadText(fields, "name");
        return tls;
    }

    private static TlsOptions Read(ConfigBlock fields, bool allowsClientCertificate)
    {
        var tls = new TlsOptions
        {
            MinDaysValid = fields.GetInt32("min-days-valid", 0, min: 0),
            SkipChainValidation = fields.GetBoolean("tls-skip-verify", defaultValue: false),
            Insecure = fields.GetBoolean("tls-insecure", defaultValue: false),
            CaPem = ReadCertificates(fields, "tls-ca"),
        };
        if (allowsClientCertificate)
        {
            tls.CertificatePem = ReadCertificates(fields, "tls-cert");
            tls.KeyPem = ReadText(fields, "tls-key", MaxDocumentLength);
            ValidateKeyPair(fields, tls);
        }

        return tls;
    }

    private static string ReadCertificates(ConfigBlock fields, string key)
    {
        var pem = ReadText(fields, key, MaxDocumentLength);
        if (pem.Contains("PRIVATE KEY", StringComparison.Ordinal))
        {
            throw fields.CreateError(key, "must not contain a private key because it is visible to all users; use \"tls-key\"");
        }

        if (pem.Length == 0 || ContainsCertificate(pem))
        {
            return pem;
        }

        throw fields.CreateError(key, "must be the text of a PEM certificate (-----BEGIN CERTIFICATE-----), not a file name");
    }

    private static bool ContainsCertificate(string pem)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return certificates.Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
        finally
        {
            foreach (var certificate in certificates)
            {
                certificate.Dispose();
            }
        }
    }

    private static void ValidateKeyPair(ConfigBlock fields, TlsOptions tls)
    {
        switch (tls.CertificatePem.Length, tls.KeyPem.Length)
        {
            case (0, 0):
                return;
            case (0, _):
                throw fields.CreateMissingKeyError("tls-cert", "set together with \"tls-key\"");
            case (_, 0):
                throw fields.CreateMissingKeyError("tls-key", "set together with \"tls-cert\"");
        }

        try
        {
            X509Certificate2.CreateFromPem(tls.CertificatePem, tls.KeyPem).Dispose();
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw fields.CreateError("tls-key", "must be the unencrypted RSA or ECDSA private key of \"tls-cert\" as PEM text");
        }
    }
}

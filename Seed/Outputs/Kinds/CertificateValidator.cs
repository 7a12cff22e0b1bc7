using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>Checks a server's certificate for a library whose errors do not contain the reason.</summary>
internal static class CertificateValidator
{
    /// <summary>Why it is not trusted; empty: it is.</summary>
    /// <param name="sent">Has the certificates between it and its root, as the server sent them.</param>
    /// <param name="policy">The authorities of <c>tls-ca</c>; null: those of the system, by which it was judged already.</param>
    public static string Of(X509Certificate2? certificate, X509Chain? sent, SslPolicyErrors errors, X509ChainPolicy? policy)
    {
        if (certificate is null || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
        {
            return "it has no certificate";
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            return $"its certificate is for another name: {certificate.Subject}";
        }

        if (policy is null)
        {
            return errors == SslPolicyErrors.None ? "" : $"{Distrust(sent)}; tls-ca can name the file of its authority";
        }

        using var chain = new X509Chain { ChainPolicy = policy.Clone() };
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        return chain.Build(certificate) ? "" : Distrust(chain);
    }

    private static string Distrust(X509Chain? chain)
    {
        var reasons = (chain?.ChainStatus ?? []).Select(s => s.StatusInformation.Trim()).Distinct();
        return $"its certificate is not trusted: {string.Join(", ", reasons)}";
    }
}

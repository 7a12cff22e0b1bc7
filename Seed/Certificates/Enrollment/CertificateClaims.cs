using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>The parts of a <see cref="CertificateEntry"/> that are signed into the certificate, so that they survive a restore.</summary>
internal sealed record CertificateClaims(string OriginalSerial, FleetGrant? Fleet)
{
    private const string Ephemeral = "ephemeral";

    public static CertificateClaims None { get; } = new("", null);

    public static CertificateClaims Parse(string uri)
    {
        if (!uri.StartsWith(CertificateNames.ClaimsUriPrefix, StringComparison.Ordinal))
        {
            return None;
        }

        var fields = Array.ConvertAll(uri[CertificateNames.ClaimsUriPrefix.Length..].Split(':'), text => Uri.UnescapeDataString(text));
        if (fields is not [var serial, var pattern, var lifecycle, var pool, ..])
        {
            return None;
        }

        return new CertificateClaims(serial, pattern.Length == 0 ? null : new FleetGrant(pattern, lifecycle == Ephemeral, pool));
    }

    public Uri ToUri()
    {
        string[] fields = [OriginalSerial, Fleet?.Pattern ?? "", Fleet is { IsEphemeral: true } ? Ephemeral : "", Fleet?.Pool ?? ""];
        return new Uri(CertificateNames.ClaimsUriPrefix + string.Join(':', fields.Select(text => Uri.EscapeDataString(text))));
    }
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// The private CA of the cluster. Only peers with a certificate from this CA can connect, and the certificate determines their role. All
/// keys use ECDSA P-256, and subjects have the form <c>CN=name, OU=role, O=ClusterMonitor</c>.
/// </summary>
/// <param name="caKey">The private key of the CA. This instance owns and disposes of the key and the certificate.</param>
internal sealed class CertificateAuthority(X509Certificate2 certificate, LocalPrivateKey caKey, ClockMonitor time) : IDisposable
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(3652);

    public static readonly TimeSpan LeafLifetime = TimeSpan.FromDays(365);

    /// <summary>Certificates are backdated by one day to tolerate joining hosts whose clocks are behind.</summary>
    public static readonly TimeSpan ClockSkewAllowance = TimeSpan.FromDays(1);

    private const string Organization = "ClusterMonitor";

    /// <summary>Peers receive the renewed CA certificate with their next certificate, so this must exceed the leaf lifetime.</summary>
    private static readonly TimeSpan RenewalWindow = 3 * LeafLifetime;

    /// <summary>
    /// A fixed date keeps the CA usable if it was created while the clock was ahead. It is later than typical RTC reset dates.
    /// </summary>
    private static readonly DateTimeOffset ValidFrom = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Lock _lock = new();
    private readonly byte[] _serialPrefix = RandomNumberGenerator.GetBytes(12);
    private X509Certificate2 _certificate = certificate;
    private uint _serialCounter;

    /// <summary>Gets the CA certificate, renewing it first if it is due.</summary>
    public X509Certificate2 Certificate
    {
        get
        {
            lock (_lock)
            {
                if (_certificate.NotAfter - time.GetUtcNow() < RenewalWindow)
                {
                    // The previous certificate is not disposed, because another thread may be using it.
                    _certificate = Renew(_certificate);
                }

                return _certificate;
            }
        }
    }

    /// <summary>Gets the hash that join tokens include, so that a client can verify the seed on first contact.</summary>
    public byte[] Fingerprint => CaIdentity.GetFingerprint(Certificate);

    public static CertificateAuthority Create(LocalPrivateKey key, ClockMonitor time)
    {
        var keyId = Convert.ToHexStringLower(SHA256.HashData(key.PublicKey.ExportSubjectPublicKeyInfo()).AsSpan(0, 4));
        var request = CreateCaRequest(BuildSubjectName($"ClusterMonitor CA {keyId}", organizationalUnit: null), key);
        var now = time.GetUtcNow();
        var notBefore = now < ValidFrom ? now - ClockSkewAllowance : ValidFrom;
        return new CertificateAuthority(SelfSign(request, key, notBefore, now + Lifetime), key, time);
    }

    /// <exception cref="CryptographicException">
    /// The key does not match the certificate, or the certificate is not a CA certificate.
    /// </exception>
    public static CertificateAuthority FromCertificate(X509Certificate2 certificate, LocalPrivateKey key, ClockMonitor time)
    {
        if (!certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(b => b.CertificateAuthority))
        {
            throw new CryptographicException("not a CA certificate");
        }

        if (!certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.PublicKey.ExportSubjectPublicKeyInfo()))
        {
            throw new CryptographicException("private key does not match the certificate");
        }

        return new CertificateAuthority(X509CertificateLoader.LoadCertificate(certificate.RawData), key, time);
    }

    /// <param name="key">The public key of the peer.</param>
    /// <param name="lifetime">The requested lifetime, capped at the expiration of the CA certificate.</param>
    /// <param name="nodeId">The node to bind the certificate to, or an empty string for no binding.</param>
    /// <returns>The issued certificate, without a private key.</returns>
    public X509Certificate2 Issue(
        PublicKey key, string name, string role, TimeSpan lifetime, string nodeId = "", CertificateClaims? claims = null)
    {
        PeerRoles.Validate(role);
        if (!NodeName.IsValid(name))
        {
            throw new UserError($"invalid certificate name \"{name}\": must be {NodeName.ExpectedFormat}");
        }

        var request = new CertificateRequest(BuildSubjectName(name, role), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(
            [new Oid("1.3.6.1.5.5.7.3.1", "serverAuth"), new Oid("1.3.6.1.5.5.7.3.2", "clientAuth")], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(key, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            Certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false));

        var sanBuilder = new SubjectAlternativeNameBuilder();

        // A valid node name such as "a..b" may not be a valid host name. Peers are identified by the subject name, not by the SAN.
        sanBuilder.AddDnsName(HostPort.IsValidHost(name) ? name : "node");
        if (nodeId.Length > 0)
        {
            sanBuilder.AddUri(new Uri(CertificateNames.NodeUriPrefix + nodeId));
        }

        // The claims come last, because the node ID is read from the first URI.
        if (claims is not null && claims != CertificateClaims.None)
        {
            sanBuilder.AddUri(claims.ToUri());
        }

        request.CertificateExtensions.Add(sanBuilder.Build());

        // After a clock jump, the certificate must be valid whether or not the jump is corrected.
        var now = time.GetUtcNow();
        var notBefore = Max(time.GetRetentionTime() - ClockSkewAllowance, Certificate.NotBefore);
        var notAfter = now + lifetime < Certificate.NotAfter ? now + lifetime : Certificate.NotAfter;
        lock (_lock)
        {
            return request.Create(Certificate.SubjectName, caKey.CreateSignatureGenerator(), notBefore, notAfter, GenerateSerialNumber());
        }
    }

    /// <summary>
    /// Issues a certificate for a DER-encoded PKCS #10 request. Only the public key and its proof of possession are taken from the request.
    /// The seed determines the name and role.
    /// </summary>
    /// <exception cref="CryptographicException">
    /// The request is malformed, has an invalid signature, or uses an unsupported key type.
    /// </exception>
    public X509Certificate2 Issue(
        byte[] certificateRequest, string name, string role, TimeSpan lifetime, string nodeId = "", CertificateClaims? claims = null) =>
        Issue(LinkCryptoProvider.Default.ReadSigningRequest(certificateRequest), name, role, lifetime, nodeId, claims);

    /// <summary>Returns true if this CA issued the certificate. The validity period is not checked.</summary>
    public bool IsIssuerOf(X509Certificate2 certificate) => CertificateNames.IsIssuedBy(certificate, Certificate);

    public void Dispose()
    {
        _certificate.Dispose();
        caKey.Dispose();
    }

    /// <summary>
    /// Extends the validity period. The key and subject are kept so that issued certificates stay valid. The start date is kept so that a
    /// renewal is harmless if the clock is ahead.
    /// </summary>
    private X509Certificate2 Renew(X509Certificate2 current)
    {
        var request = CreateCaRequest(current.SubjectName, caKey);
        request.CertificateExtensions.Add(CaIdentity.CreateExtension(current));
        return SelfSign(request, caKey, current.NotBefore, time.GetUtcNow() + Lifetime);
    }

    private static X509Certificate2 SelfSign(
        CertificateRequest request, LocalPrivateKey key, DateTimeOffset notBefore, DateTimeOffset notAfter) =>
        request.Create(request.SubjectName, key.CreateSignatureGenerator(), notBefore, notAfter, RandomNumberGenerator.GetBytes(8));

    private static CertificateRequest CreateCaRequest(X500DistinguishedName subject, LocalPrivateKey key)
    {
        var request = new CertificateRequest(subject, key.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X500DistinguishedName BuildSubjectName(string name, string? organizationalUnit)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        if (organizationalUnit is not null)
        {
            subject.AddOrganizationalUnitName(organizationalUnit);
        }

        subject.AddOrganizationName(Organization);
        return subject.Build();
    }

    private static DateTimeOffset Max(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;

    /// <summary>
    /// Serial numbers are consecutive so that retired certificates can be stored as ranges. The random prefix keeps them unique across
    /// restarts and restores.
    /// </summary>
    private byte[] GenerateSerialNumber()
    {
        var serial = new byte[_serialPrefix.Length + sizeof(uint)];
        _serialPrefix.CopyTo(serial, 0);
        BinaryPrimitives.WriteUInt32BigEndian(serial.AsSpan(_serialPrefix.Length), Interlocked.Increment(ref _serialCounter));

        // Clear the top bit to keep the serial number positive, and set the next bit to keep its length fixed (RFC 5280, section 4.1.2.2).
        serial[0] = (byte)((serial[0] & 0x7F) | 0x40);
        return serial;
    }
}

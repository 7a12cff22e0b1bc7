using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.Nist;
using Org.BouncyCastle.Asn1.Pkcs;
using Org.BouncyCastle.Asn1.Sec;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>Implements key generation and TLS with BouncyCastle, which behaves the same on all Windows versions.</summary>
internal sealed class ManagedCryptoProvider : LinkCryptoProvider
{
    private const string NoPassword = "";

    public override LocalPrivateKey CreateKey()
    {
        var generator = GeneratorUtilities.GetKeyPairGenerator("ECDSA");
        generator.Init(new ECKeyGenerationParameters(SecObjectIdentifiers.SecP256r1, new SecureRandom()));
        return new ManagedPrivateKey(generator.GenerateKeyPair());
    }

    public override X509Certificate2 LoadCertificate(byte[] pkcs12) =>
        X509CertificateLoader.LoadCertificate(ReadPkcs12(pkcs12).Certificate.GetEncoded());

    public override bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 caCertificate) => IsSignedBy(certificate, caCertificate);

    /// <summary>
    /// Verifies the signature without using X509Chain. Wine's X509Chain implementation rejects signatures that have a leading zero in one
    /// component, which affects about 1% of signatures.
    /// </summary>
    internal static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 caCertificate)
    {
        try
        {
            var leaf = new Org.BouncyCastle.X509.X509Certificate(certificate.RawData);
            var root = new Org.BouncyCastle.X509.X509Certificate(caCertificate.RawData);
            return !leaf.Equals(root) && leaf.IssuerDN.Equivalent(root.SubjectDN) && leaf.IsSignatureValid(root.GetPublicKey());
        }
        catch (Exception e) when (e is GeneralSecurityException or SecurityUtilityException or ArgumentException or InvalidCastException)
        {
            return false; // The key type does not match the signature.
        }
    }

    internal override TlsClient CreateClient(byte[]? pkcs12, X509Certificate2Collection caCertificates) =>
        new ManagedTlsClient(pkcs12 is null ? null : ReadPkcs12(pkcs12));

    internal static byte[] WritePkcs12(AsymmetricKeyParameter key, byte[] certificate)
    {
        var store = new Pkcs12StoreBuilder()
            .SetKeyAlgorithm(NistObjectIdentifiers.IdAes256Cbc, PkcsObjectIdentifiers.IdHmacWithSha256)
            .SetCertAlgorithm(NistObjectIdentifiers.IdAes256Cbc, PkcsObjectIdentifiers.IdHmacWithSha256)
            .Build();
        var certificateEntry = new X509CertificateEntry(new X509CertificateParser().ReadCertificate(certificate));
        store.SetKeyEntry("key", new AsymmetricKeyEntry(key), [certificateEntry]);
        using var stream = new MemoryStream();
        store.Save(stream, NoPassword.ToCharArray(), new SecureRandom());
        return stream.ToArray();
    }

    private static ManagedIdentity ReadPkcs12(byte[] pkcs12)
    {
        try
        {
            var store = new Pkcs12StoreBuilder().Build();
            store.Load(new MemoryStream(pkcs12), NoPassword.ToCharArray());
            var name = store.Aliases.FirstOrDefault(store.IsKeyEntry)
                ?? throw new CryptographicException("the file contains no private key");
            return new ManagedIdentity(store.GetKey(name).Key, store.GetCertificate(name).Certificate);
        }
        catch (Exception e) when (e is not CryptographicException)
        {
            // BouncyCastle throws various exception types for a corrupt file.
            throw new CryptographicException($"not a valid unencrypted PKCS #12 file: {e.Message}", e);
        }
    }
}

/// <summary>A certificate and its private key.</summary>
internal sealed record ManagedIdentity(AsymmetricKeyParameter Key, Org.BouncyCastle.X509.X509Certificate Certificate);

internal sealed class ManagedPrivateKey(AsymmetricCipherKeyPair keyPair) : LocalPrivateKey
{
    public override byte[] CreateSigningRequest(string name) => new Pkcs10CertificationRequest(
        "SHA256WITHECDSA", new X509Name([X509Name.CN], [name]), keyPair.Public, new DerSet(), keyPair.Private).GetEncoded();

    public override byte[] ExportPkcs12(X509Certificate2 certificate) =>
        ManagedCryptoProvider.WritePkcs12(keyPair.Private, certificate.RawData);

    public override void Dispose()
    {
        // BouncyCastle stores keys in managed memory, so there is nothing to release.
    }
}

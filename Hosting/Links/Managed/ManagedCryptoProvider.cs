using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Asn1.Nist;
using Org.BouncyCastle.Asn1.Pkcs;
using Org.BouncyCastle.Asn1.Sec;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.OpenSsl;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>Implements keys, signatures and TLS with BouncyCastle, which behaves the same on all Windows versions.</summary>
internal sealed class ManagedCryptoProvider : LinkCryptoProvider
{
    private const string NoPassword = "";

    public override LocalPrivateKey CreateKey()
    {
        var generator = GeneratorUtilities.GetKeyPairGenerator("ECDSA");
        generator.Init(new ECKeyGenerationParameters(SecObjectIdentifiers.SecP256r1, new SecureRandom()));
        return new ManagedPrivateKey(generator.GenerateKeyPair().Private);
    }

    public override LocalPrivateKey ImportKey(string pem) => Parse("unencrypted ECDSA private key", () =>
    {
        // The result is a key pair for the SEC 1 format, and a key for PKCS #8.
        using var reader = new PemReader(new StringReader(pem));
        var key = reader.ReadObject();
        return new ManagedPrivateKey(key is AsymmetricCipherKeyPair pair ? pair.Private : key as AsymmetricKeyParameter);
    });

    public override LocalPrivateKey LoadKey(byte[] pkcs12) => new ManagedPrivateKey(ReadPkcs12(pkcs12).Key);

    public override X509Certificate2 LoadCertificate(byte[] pkcs12) =>
        X509CertificateLoader.LoadCertificate(ReadPkcs12(pkcs12).Certificate.GetEncoded());

    public override PublicKey ReadSigningRequest(byte[] request) => Parse("certificate request", () =>
    {
        var parsed = new Pkcs10CertificationRequest(request);
        if (parsed.GetPublicKey() is not ECPublicKeyParameters key || !SecObjectIdentifiers.SecP256r1.Equals(key.PublicKeyParamSet))
        {
            throw new CryptographicException("only ECDSA P-256 keys are supported");
        }

        return parsed.Verify() ? ConvertPublicKey(key) : throw new CryptographicException("the signature of the request is invalid");
    });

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

    internal override TlsEndpoint CreateEndpoint(byte[]? pkcs12, X509Certificate2Collection caCertificates) =>
        new ManagedTlsEndpoint(pkcs12 is null ? null : ReadPkcs12(pkcs12));

    internal static PublicKey ConvertPublicKey(ECPublicKeyParameters key) =>
        PublicKey.CreateFromSubjectPublicKeyInfo(SubjectPublicKeyInfoFactory.CreateSubjectPublicKeyInfo(key).GetDerEncoded(), out _);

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

    private static ManagedIdentity ReadPkcs12(byte[] pkcs12) => Parse("unencrypted PKCS #12 file", () =>
    {
        var store = new Pkcs12StoreBuilder().Build();
        store.Load(new MemoryStream(pkcs12), NoPassword.ToCharArray());
        var name = store.Aliases.FirstOrDefault(store.IsKeyEntry) ?? throw new CryptographicException("the file contains no private key");
        return new ManagedIdentity(store.GetKey(name).Key, store.GetCertificate(name).Certificate);
    });

    private static T Parse<T>(string format, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is not CryptographicException)
        {
            // BouncyCastle throws various exception types for corrupt input.
            throw new CryptographicException($"not a valid {format}: {e.Message}", e);
        }
    }
}

/// <summary>A certificate and its private key.</summary>
internal sealed record ManagedIdentity(AsymmetricKeyParameter Key, Org.BouncyCastle.X509.X509Certificate Certificate);

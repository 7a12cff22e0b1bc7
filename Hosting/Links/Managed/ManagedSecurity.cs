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

/// <summary>Keys and TLS by BouncyCastle, which is the same on every version of Windows.</summary>
internal sealed class ManagedSecurity : LinkSecurity
{
    private const string NoPassword = "";

    public override LocalPrivateKey NewKey()
    {
        var maker = GeneratorUtilities.GetKeyPairGenerator("ECDSA");
        maker.Init(new ECKeyGenerationParameters(SecObjectIdentifiers.SecP256r1, new SecureRandom()));
        return new ManagedKey(maker.GenerateKeyPair());
    }

    public override X509Certificate2 CertificateIn(byte[] file) =>
        X509CertificateLoader.LoadCertificate(Read(file).Certificate.GetEncoded());

    public override bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 authority) => IsSignedBy(certificate, authority);

    /// <summary>Not by the system's chains: those of Wine refuse one signature in a hundred, when a number in it starts with 0.</summary>
    internal static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 authority)
    {
        try
        {
            var leaf = new Org.BouncyCastle.X509.X509Certificate(certificate.RawData);
            var root = new Org.BouncyCastle.X509.X509Certificate(authority.RawData);
            return !leaf.Equals(root) && leaf.IssuerDN.Equivalent(root.SubjectDN) && leaf.IsSignatureValid(root.GetPublicKey());
        }
        catch (Exception e) when (e is GeneralSecurityException or SecurityUtilityException or ArgumentException or InvalidCastException)
        {
            return false; // signed with another kind of key
        }
    }

    internal override TlsClient Client(byte[]? own, X509Certificate2Collection authorities) =>
        new ManagedTls(own is null ? null : Read(own));

    internal static byte[] Write(AsymmetricKeyParameter key, byte[] certificate)
    {
        var store = new Pkcs12StoreBuilder()
            .SetKeyAlgorithm(NistObjectIdentifiers.IdAes256Cbc, PkcsObjectIdentifiers.IdHmacWithSha256)
            .SetCertAlgorithm(NistObjectIdentifiers.IdAes256Cbc, PkcsObjectIdentifiers.IdHmacWithSha256)
            .Build();
        var shown = new X509CertificateEntry(new X509CertificateParser().ReadCertificate(certificate));
        store.SetKeyEntry("key", new AsymmetricKeyEntry(key), [shown]);
        using var file = new MemoryStream();
        store.Save(file, NoPassword.ToCharArray(), new SecureRandom());
        return file.ToArray();
    }

    private static ManagedIdentity Read(byte[] file)
    {
        try
        {
            var store = new Pkcs12StoreBuilder().Build();
            store.Load(new MemoryStream(file), NoPassword.ToCharArray());
            var name = store.Aliases.FirstOrDefault(store.IsKeyEntry)
                ?? throw new CryptographicException("it holds no private key; remove it and join again");
            return new ManagedIdentity(store.GetKey(name).Key, store.GetCertificate(name).Certificate);
        }
        catch (Exception e) when (e is not CryptographicException)
        {
            // The library names a damaged file by many kinds of exceptions.
            throw new CryptographicException($"it is no PKCS #12 file without password: {e.Message}", e);
        }
    }
}

/// <summary>A certificate with its key.</summary>
internal sealed record ManagedIdentity(AsymmetricKeyParameter Key, Org.BouncyCastle.X509.X509Certificate Certificate);

internal sealed class ManagedKey(AsymmetricCipherKeyPair pair) : LocalPrivateKey
{
    public override byte[] Request(string name) => new Pkcs10CertificationRequest(
        "SHA256WITHECDSA", new X509Name([X509Name.CN], [name]), pair.Public, new DerSet(), pair.Private).GetEncoded();

    public override byte[] Store(X509Certificate2 certificate) => ManagedSecurity.Write(pair.Private, certificate.RawData);

    public override void Dispose()
    {
        // The library keeps keys in plain memory, which the collector frees.
    }
}

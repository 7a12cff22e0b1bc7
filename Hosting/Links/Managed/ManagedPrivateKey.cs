using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Asn1.X9;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace ClusterMonitor.Hosting.Links.Managed;

internal sealed class ManagedPrivateKey : LocalPrivateKey
{
    private const string SignatureAlgorithm = "SHA256WITHECDSA";

    private readonly ECPrivateKeyParameters _privateKey;
    private readonly ECPublicKeyParameters _publicKey;

    /// <exception cref="CryptographicException">The key is not an ECDSA private key on a named curve.</exception>
    public ManagedPrivateKey(AsymmetricKeyParameter? key)
    {
        if (key is not ECPrivateKeyParameters { PublicKeyParamSet: { } curve } privateKey)
        {
            throw new CryptographicException("not an unencrypted ECDSA private key");
        }

        _privateKey = privateKey;
        _publicKey = new ECPublicKeyParameters("ECDSA", privateKey.Parameters.G.Multiply(privateKey.D), curve);
    }

    public override PublicKey PublicKey => ManagedCryptoProvider.ConvertPublicKey(_publicKey);

    public override X509SignatureGenerator CreateSignatureGenerator() => new SignatureGenerator(this);

    public override string ExportPem() =>
        PemEncoding.WriteString("PRIVATE KEY", PrivateKeyInfoFactory.CreatePrivateKeyInfo(_privateKey).GetDerEncoded());

    public override byte[] CreateSigningRequest(string name) => new Pkcs10CertificationRequest(
        SignatureAlgorithm, new X509Name([X509Name.CN], [name]), _publicKey, new DerSet(), _privateKey).GetEncoded();

    public override byte[] ExportPkcs12(X509Certificate2 certificate) =>
        ManagedCryptoProvider.WritePkcs12(_privateKey, certificate.RawData);

    public override void Dispose()
    {
        // BouncyCastle stores keys in managed memory, so there is nothing to release.
    }

    private sealed class SignatureGenerator(ManagedPrivateKey key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(hashAlgorithm, HashAlgorithmName.SHA256);
            return new AlgorithmIdentifier(X9ObjectIdentifiers.ECDsaWithSha256).GetDerEncoded();
        }

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm)
        {
            var signer = SignerUtilities.InitSigner(SignatureAlgorithm, forSigning: true, key._privateKey, new SecureRandom());
            signer.BlockUpdate(data);
            return signer.GenerateSignature();
        }

        protected override PublicKey BuildPublicKey() => key.PublicKey;
    }
}

namespace ClusterMonitor.Seed.Certificates.Enrollment;

internal interface ICertificateIssuer : IEnrollmentHandler
{
    /// <summary>Issues a new certificate to an authenticated peer. A seed can also request certificates for its local programs.</summary>
    Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateRenewalRequest request);
}

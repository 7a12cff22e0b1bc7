namespace ClusterMonitor.Seed.Trust.Enrolment;

internal interface ICertificateIssuer : IEnrollmentHandler
{
    /// <summary>A new certificate for a peer that has one; for another seed, also one for a program of its machine.</summary>
    Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateWanted wanted);
}

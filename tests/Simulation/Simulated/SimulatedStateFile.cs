using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Simulation.Simulated;

/// <summary>The file in which one process saves unwritten alerts. It stays writable while the database fails.</summary>
internal sealed class SimulatedStateFile(SimulatedDisk disk, SimulatedProcess process) : IUnwrittenStateFile
{
    public byte[] Read() => disk.UnwrittenState;

    public void Write(byte[] value)
    {
        // The simulation stops the actors of a killed process, which must not get a chance to save their state.
        if (!process.IsDead)
        {
            disk.UnwrittenState = value;
        }
    }
}

namespace ClusterMonitor.Fuzz.Tests;

/// <summary>A parser of untrusted input that can be fuzzed.</summary>
internal interface IFuzzTarget
{
    /// <summary>The name that identifies the target on the command line and in the corpus directory.</summary>
    string Name { get; }

    /// <summary>Returns the valid inputs that form the initial corpus.</summary>
    IEnumerable<byte[]> GetValidInputs();

    /// <summary>
    /// Adjusts a mutated input, for example by recomputing its checksum, so that it passes initial validation and reaches deeper code.
    /// </summary>
    byte[] FixUp(byte[] bytes) => bytes;

    /// <summary>Parses the input using the production code path.</summary>
    void Read(byte[] bytes);

    /// <summary>Returns true if the exception is how the parser normally rejects invalid input.</summary>
    bool IsExpectedException(Exception e);

    /// <summary>Returns the maximum total number of bytes that parsing an input of the specified length may allocate.</summary>
    long GetMaxAllocatedBytes(int length) => (1 << 20) + (64L * length);
}

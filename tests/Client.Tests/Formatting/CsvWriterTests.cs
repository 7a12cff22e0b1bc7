namespace ClusterMonitor.Client.Tests.Formatting;

public sealed class CsvWriterTests
{
    [Fact]
    public void Formulas_are_escaped_and_numbers_are_unchanged()
    {
        var csv = new CsvWriter();
        csv.WriteText("=1+1", "-1+1", "@a,b", "-1.5e-07", "+Inf");
        csv.WriteNumber(-0.1);
        Assert.Equal("'=1+1,'-1+1,\"'@a,b\",-1.5e-07,+Inf,-0.1", csv.ToString());
    }
}

// For jvm.py: each line of input has a class and its arguments, separated by tabs. The class's `main` runs in this JVM.
import java.util.Arrays;
import java.util.Scanner;

public class MainRunner {
    public static void main(String[] unused) {
        for (var input = new Scanner(System.in); input.hasNextLine(); ) {
            String[] words = input.nextLine().split("\t");
            try {
                Class.forName(words[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
            } catch (ReflectiveOperationException failure) {
                // The program's threads could otherwise keep the JVM alive.
                failure.printStackTrace();
                System.exit(1);
            }
            System.out.println("\nmain has returned");
        }
    }
}
